import { useTranslation } from 'react-i18next'
import { useAlgorithms } from '../../api/algorithms.ts'
import { isSupervised } from '../../training/training.ts'
import { Checkbox, Select, TextField } from '../../ui/fields.tsx'
import { Card } from '../../ui/page.tsx'
import type { PartProps } from './target-card.tsx'
import styles from './train.module.css'

/** How it is measured, and under which name it answers. */
export function ModelCard({ choice, change, faults, dataset }: PartProps) {
  const { t } = useTranslation('models')
  const model = choice.model ?? dataset.name
  const manifest = useAlgorithms().get(choice.algorithm)
  const hasLabels = manifest !== undefined && isSupervised(manifest)
  const isShare = Number(choice.test) >= 0 && Number(choice.test) < 100
  return (
    <Card title={t('train.then')}>
      <div className={styles['two']}>
        {choice.holdOut?.by === 'remainder' ? (
          <TextField
            label={t('train.modulus')}
            hint={t('train.modulusHint')}
            value={choice.modulus ?? '5'}
            fault={faults.at('split')}
            onChange={(modulus) => change({ modulus })}
          />
        ) : (
          <TextField
            label={t('train.test')}
            hint={t('train.testHint')}
            value={choice.test}
            fault={isShare ? faults.at('split') : t('train.testFault')}
            onChange={(test) => change({ test })}
          />
        )}
        <TextField
          label={t('train.model')}
          hint={t('train.modelHint')}
          value={model}
          fault={faults.at('deploy.name')}
          onChange={(name) => change({ model: name })}
        />
      </div>
      <HoldOutChoice choice={choice} change={change} faults={faults} dataset={dataset} />
      {hasLabels && model.trim() !== '' && (
        <div className={styles['two']}>
          <TextField
            label={t('threshold')}
            hint={t('train.thresholdHint')}
            value={choice.threshold ?? ''}
            fault={faults.at('deploy.threshold')}
            onChange={(threshold) => change({ threshold })}
          />
        </div>
      )}
      <div className={styles['two']}>
        <Select
          label={t('train.evaluate')}
          value={choice.evaluate === undefined ? 'auto' : choice.evaluate ? 'always' : 'never'}
          fault={faults.at('evaluate')}
          choices={(['auto', 'always', 'never'] as const).map((value) => ({
            value,
            label: t(`train.evaluateWhen.${value}`),
          }))}
          onChange={(when) => change({ evaluate: when === 'auto' ? undefined : when === 'always' })}
        />
        <TextField
          label={t('train.dagName')}
          hint={t('train.dagNameHint')}
          value={choice.dagName ?? ''}
          fault={faults.at('name')}
          onChange={(dagName) => change({ dagName })}
        />
        <TextField
          label={t('alias.name')}
          placeholder="candidate"
          value={choice.serves ? 'champion' : (choice.alias ?? '')}
          isDisabled={choice.serves || model.trim() === ''}
          fault={faults.at('deploy.alias')}
          onChange={(alias) => change({ alias })}
        />
      </div>
      <Checkbox
        label={t('train.serves')}
        isSelected={choice.serves}
        isDisabled={model.trim() === ''}
        onChange={(serves) => change({ serves })}
      />
    </Card>
  )
}

function HoldOutChoice({ choice, change, faults, dataset }: PartProps) {
  const { t } = useTranslation('models')
  const { holdOut = null } = choice
  const others = dataset.columns.filter(({ name }) => name !== choice.target)
  const candidates = {
    group_col: others,
    time_col: others.filter(({ type }) => type !== 'string' && type !== 'boolean'),
    remainder: others.filter(({ type }) => type.startsWith('int')),
  }
  const ways = (['group_col', 'time_col', 'remainder'] as const).filter((by) => candidates[by].length > 0)
  const choose = (by: (typeof ways)[number] | 'random'): void => {
    if (by === 'random') return change({ holdOut: null })
    const same = candidates[by].find(({ name }) => by === holdOut?.by && name === holdOut.column)
    const date = candidates[by].find(({ type }) => by === 'time_col' && type.startsWith('date'))
    change({ holdOut: { by, column: (same ?? date ?? candidates[by][0])?.name ?? '' } })
  }
  return (
    <div className={styles['two']}>
      <Select
        label={t('train.holdOut')}
        hint={t('train.holdOutHint')}
        value={holdOut?.by ?? 'random'}
        choices={(['random', ...ways] as const).map((value) => ({
          value,
          label: t(`train.holdOutBy.${value}`),
        }))}
        onChange={choose}
      />
      {holdOut !== null && (
        <Select
          label={t(`train.holdOutColumn.${holdOut.by}`)}
          value={holdOut.column}
          fault={faults.at(holdOut.by)}
          choices={candidates[holdOut.by].map(({ name }) => ({ value: name, label: name }))}
          onChange={(column) => change({ holdOut: { ...holdOut, column } })}
        />
      )}
    </div>
  )
}
