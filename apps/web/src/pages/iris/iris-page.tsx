import { useTranslation } from 'react-i18next'
import { irisRequests } from './iris-requests.ts'
import { useRead } from '../../api/queries.ts'
import { useSearchState } from '../../app/search.ts'
import { Loaded } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { Clusters } from './clusters.tsx'
import { ExploreFlowers } from './explore-flowers.tsx'
import { Flowers } from './flowers.tsx'
import { PredictFlower } from './predict-flower.tsx'

/** The four pages of the articles' system: the table, its pictures, the clustering, the prediction. */
export function IrisPage() {
  const { t } = useTranslation('iris')
  const [tab, setTab] = useSearchState<'rows' | 'explore' | 'train' | 'predict'>('tab', 'rows')
  const flowers = useRead(irisRequests.list())
  return (
    <Page title={t('title')}>
      <Tabs
        label={t('title')}
        value={tab}
        onChange={setTab}
        tabs={[
          {
            id: 'rows',
            title: t('rows'),
            content: () => <Loaded from={flowers}>{(rows) => <Flowers rows={rows} />}</Loaded>,
          },
          {
            id: 'explore',
            title: t('explore'),
            content: () => <Loaded from={flowers}>{(rows) => <ExploreFlowers rows={rows} />}</Loaded>,
          },
          { id: 'train', title: t('train'), content: () => <Clusters /> },
          { id: 'predict', title: t('predict'), content: () => <PredictFlower /> },
        ]}
      />
    </Page>
  )
}
