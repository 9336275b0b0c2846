import { triggerRules, type JsonObject, type JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { isWait, needsNoWorker } from '../document/flow-operators.ts'
import { numberIn, objectIn } from '../document/json.ts'
import { DraftForm } from './drafts.tsx'
import { FieldFrame } from './field-frame.tsx'
import styles from './forms.module.css'
import { FailureFields, ForEachFields, SwitchField, type SettingsFormProps } from './outcome-fields.tsx'
import { readScalar, showValue } from './param-kind.ts'
import { readOrKeep } from './read-typed.ts'
import { SchedulingFields, schedulingKeys } from './scheduling-fields.tsx'
import { ConfField, ResourcesField } from './section-fields.tsx'
import { SilenceField } from './silence-field.tsx'
import { TypedInput } from './typed-input.tsx'

/** When and how often an operator runs. */
export const SettingsForm = (props: SettingsFormProps) => (
  <DraftForm key={props.operator.id} name={`settings ${props.operator.id}`} operator={props.operator.id}>
    <SettingsFields {...props} />
  </DraftForm>
)

function SettingsFields(props: SettingsFormProps) {
  const { operator, usualExecutor, faults, onChange } = props
  const { details, taskName, flow } = operator
  const { t } = useTranslation('editor')
  const { retries } = details
  const usual = isWait(flow) || flow === 'run' ? {} : objectIn(props.defaults)
  const canRetry = flow === 'run' || !needsNoWorker(flow)
  const canReserve = taskName === null && !needsNoWorker(flow)
  const isJob = (details['executor'] ?? usualExecutor) === 'dc'
  const count = typeof retries === 'string' ? retries : numberIn(retries)
  const given: JsonObject = count !== null ? { max: count } : objectIn(retries)
  const setRetries = (name: string, value: JsonValue | undefined): void => {
    const next = Object.fromEntries(
      Object.entries({ ...given, [name]: value }).filter(([, each]) => each !== undefined),
    ) as JsonObject
    if (next['max'] === undefined) onChange('retries', undefined)
    else onChange('retries', count !== null && name === 'max' ? next['max'] : next)
  }
  const duration = (text: string): JsonValue | undefined =>
    text.trim() === '' ? undefined : readScalar(text, ['number', 'string'])
  return (
    <div className={styles['form']}>
      <ForEachFields {...props} />
      {(canRetry || retries !== undefined) && (
        <FieldFrame
          name="retries"
          label={t('settings.retries')}
          description={t('settings.retriesMore')}
          faults={faults.get('retries')}
        >
          {(names) => (
            <TypedInput<JsonValue>
              {...names}
              inputMode="numeric"
              placeholder={
                isWait(flow) ? '3' : showValue(objectIn(usual['retries'])['max'] ?? usual['retries'] ?? 0)
              }
              value={given['max']}
              show={showValue}
              read={(text) => (text.trim() === '' ? undefined : readOrKeep(text, ['integer']))}
              onChange={(value) => setRetries('max', value)}
            />
          )}
        </FieldFrame>
      )}
      {given['max'] !== undefined && (
        <div className={styles['pair']}>
          {(['backoff', 'backoff_max'] as const).map((name) => (
            <FieldFrame key={name} label={t(`settings.${name}`)} description={t('settings.duration')}>
              {(names) => (
                <TypedInput<JsonValue>
                  {...names}
                  placeholder={name === 'backoff' ? '1s' : '10m'}
                  value={given[name]}
                  show={showValue}
                  fault=""
                  read={duration}
                  onChange={(value) => setRetries(name, value)}
                />
              )}
            </FieldFrame>
          ))}
        </div>
      )}
      <FieldFrame
        label={t('settings.timeout')}
        description={t('settings.duration')}
        faults={faults.get('timeout')}
      >
        {(names) => (
          <TypedInput<JsonValue>
            {...names}
            placeholder={showValue(usual['timeout'] ?? t('settings.noLimit'))}
            value={details['timeout']}
            show={showValue}
            fault=""
            read={duration}
            onChange={(value) => onChange('timeout', value)}
          />
        )}
      </FieldFrame>
      <FailureFields {...props} />
      <FieldFrame label={t('settings.trigger_rule')} faults={faults.get('trigger_rule')}>
        {(names) => (
          <select
            {...names}
            className={styles['input']}
            data-default={details['trigger_rule'] === undefined || undefined}
            value={showValue(details['trigger_rule'] ?? 'all_success')}
            onChange={({ target }) =>
              onChange('trigger_rule', target.value === 'all_success' ? undefined : target.value)
            }
          >
            {triggerRules.map((rule) => (
              <option key={rule} value={rule}>
                {t(`settings.rules.${rule}`)}
              </option>
            ))}
          </select>
        )}
      </FieldFrame>
      <FieldFrame label={t('settings.when')} description={t('settings.whenMore')} faults={faults.get('when')}>
        {(names) => (
          <textarea
            {...names}
            className={styles['input']}
            rows={2}
            spellCheck={false}
            placeholder={t('settings.noCondition')}
            value={showValue(details['when'] ?? undefined)}
            onChange={({ target }) => onChange('when', target.value.trim() === '' ? undefined : target.value)}
          />
        )}
      </FieldFrame>
      {taskName === null && (flow === null || 'executor' in details) && (
        <FieldFrame
          label={t('settings.executor')}
          description={t('settings.executorMore')}
          faults={faults.get('executor')}
        >
          {(names) => (
            <select
              {...names}
              className={styles['input']}
              data-default={details['executor'] === undefined || undefined}
              value={showValue(details['executor'])}
              onChange={({ target }) => onChange('executor', target.value === '' ? undefined : target.value)}
            >
              <option value="">{t('settings.byName')}</option>
              <option value="local">local</option>
              <option value="dc">dc</option>
            </select>
          )}
        </FieldFrame>
      )}
      {(['platform', 'lock'] as const)
        .filter((key) => key in details || (key === 'lock' ? canReserve && !isJob : isJob))
        .map((key) => (
          <FieldFrame
            key={key}
            label={t(`settings.${key}`)}
            description={t(`settings.${key}More`)}
            faults={faults.get(key)}
          >
            {(names) => (
              <TypedInput<JsonValue>
                {...names}
                placeholder={t(key === 'lock' ? 'settings.notSet' : 'form.automatic')}
                value={details[key]}
                show={showValue}
                fault=""
                read={(text) => (text.trim() === '' ? undefined : text.trim())}
                onChange={(value) => onChange(key, value)}
              />
            )}
          </FieldFrame>
        ))}
      {((taskName === null && !needsNoWorker(flow)) || schedulingKeys.some((key) => key in details)) && (
        <SchedulingFields
          given={(key) => details[key] ?? undefined}
          isCacheable={flow === null}
          otherwise={t('settings.asDag')}
          faults={faults}
          onChange={onChange}
        />
      )}
      {(props.isPreparation === true || 'materialize' in details) && (
        <SwitchField {...props} setting="materialize" />
      )}
      <SwitchField {...props} setting="sensitive" />
      {'sensitive' in details && <SwitchField {...props} setting="sensitive_inputs" />}
      <SilenceField {...props} />
      {(canReserve || 'resources' in details) && (
        <ResourcesField
          isJob={isJob}
          value={details['resources']}
          faults={faults.get('resources')}
          onChange={(value) => onChange('resources', value)}
        />
      )}
      {(isJob || 'conf' in details) && (
        <ConfField
          value={details['conf']}
          faults={faults.get('conf')}
          onChange={(value) => onChange('conf', value)}
        />
      )}
    </div>
  )
}
