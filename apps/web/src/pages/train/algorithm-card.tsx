import { canBeCompared, comparisonAlgorithm } from '@celeriac/dag'
import { useTranslation } from 'react-i18next'
import { isOnSpark } from '../../api/algorithm-names.ts'
import { useAlgorithmName, useAlgorithms } from '../../api/algorithms.ts'
import { ParamsFields } from '../../training/params-fields.tsx'
import {
  canRival,
  chooseAlgorithm,
  chosenFeatures,
  isSupervised,
  listRivals,
  preparations,
  usualPreparations,
} from '../../training/training.ts'
import { Checkbox, Select } from '../../ui/fields.tsx'
import { Card } from '../../ui/page.tsx'
import type { ColumnsPartProps } from './target-card.tsx'
import styles from './train.module.css'

export function AlgorithmCard({ choice, change, faults, dataset, manifest }: ColumnsPartProps) {
  const { t, i18n } = useTranslation('models')
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  // The steps around the trainer are local ones. Training on Spark is put together in the editor.
  const trainers = [...algorithms.values()]
    .filter(({ category, hidden, palette }) => category === 'train' && !hidden && !palette?.hidden)
    .filter((each) => !isOnSpark(each) && each.algo_name !== comparisonAlgorithm)
  const supervised = isSupervised(manifest)
  const features = chosenFeatures(choice, dataset.columns, supervised)
  const rivals = listRivals(choice, manifest)
  const { prepare } = choice
  const usual = usualPreparations(dataset.columns, features, choice.algorithm)
  return (
    <Card title={t('train.how')}>
      <Select
        label={t('train.algorithm')}
        hint={i18n.language === 'zh' ? manifest.cn_description : manifest.description}
        value={choice.algorithm}
        fault={faults.at('algorithm')}
        choices={trainers.map((trainer) => ({
          value: trainer.algo_name,
          label: nameOf(trainer),
          detail: t(isSupervised(trainer) ? 'train.predicts' : 'train.groups'),
        }))}
        onChange={(algorithm) => change(chooseAlgorithm(choice, algorithm))}
      />
      {canBeCompared(manifest) && (
        <fieldset className={styles['rivals']}>
          <legend>{t('train.rivals')}</legend>
          <div>
            {trainers
              .filter((each) => canBeCompared(each) && each.algo_name !== choice.algorithm)
              .filter((each) => canRival(each.algo_name, choice, dataset.columns))
              .map((each) => (
                <Checkbox
                  key={each.algo_name}
                  label={nameOf(each)}
                  isSelected={rivals.includes(each.algo_name)}
                  onChange={(isOn) =>
                    change({
                      rivals: isOn
                        ? [...rivals, each.algo_name]
                        : rivals.filter((name) => name !== each.algo_name),
                    })
                  }
                />
              ))}
          </div>
          <p className="hint">{t('train.rivalsHint')}</p>
        </fieldset>
      )}
      <div role="group" aria-label={t('train.prepare')} className={styles['checks']}>
        <Checkbox
          label={t('train.auto')}
          isSelected={prepare === 'auto'}
          onChange={(isOn) => change({ prepare: isOn ? 'auto' : {} })}
        />
        {prepare !== 'auto' &&
          preparations.map((each) => (
            <Checkbox
              key={each}
              label={t(`train.${each}`)}
              isSelected={prepare[each] ?? usual[each] ?? false}
              onChange={(isOn) => change({ prepare: { ...prepare, [each]: isOn } })}
            />
          ))}
      </div>
      <ParamsFields
        manifest={manifest}
        without={choice.positive === undefined ? [] : ['pre_value', 'rare_positive']}
        texts={choice.params}
        onChange={(params) => change({ params })}
        faultAt={(name) =>
          faults.at(`params.${name}`) ?? faults.at(`params.params.${choice.algorithm}.${name}`)
        }
      />
    </Card>
  )
}
