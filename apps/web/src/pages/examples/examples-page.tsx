import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { Card, Grid, Page } from '../../ui/page.tsx'

export function ExamplesPage() {
  const { t } = useTranslation()
  return (
    <Page title={t('nav.examples')}>
      <Grid>
        <Card title={t('examples.templates.title')}>
          <p>{t('examples.templates.text')}</p>
          <Link to="/dags/$dag" params={{ dag: 'new' }}>
            {t('examples.templates.open')}
          </Link>
        </Card>
        <Card title={t('examples.train.title')}>
          <p>{t('examples.train.text')}</p>
          <Link to="/train">{t('examples.train.open')}</Link>
        </Card>
        <Card title={t('examples.iris.title')}>
          <p>{t('examples.iris.text')}</p>
          <Link to="/iris">{t('examples.iris.open')}</Link>
        </Card>
      </Grid>
    </Page>
  )
}
