import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { useSession } from '../../api/session.ts'
import { CodeBlock } from '../../ui/code-block.tsx'
import { fieldFaults } from '../../training/field-faults.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Checkbox, Select, TextField } from '../../ui/fields.tsx'
import { Stack } from '../../ui/page.tsx'
import { roles } from './user-actions.tsx'
import { useTeam } from '../../app/teams.tsx'

const scopes = ['read', 'run', 'admin'] as const

/** Shows the token once: nobody can be told it again. */
export function NewToken({ onClose }: { readonly onClose: () => void }) {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const [name, setName] = useState('')
  const [caller, team] = [useSession().data?.caller, useTeam()]
  const ownRole = (caller?.teams?.find((each) => each.team === team) ?? caller)?.role ?? 'viewer'
  const [role, setRole] = useState(ownRole)
  const [wanted, setWanted] = useState<readonly string[]>(['read', 'run'])
  const [isForModels, setForModels] = useState(false)
  const [modelNames, setModelNames] = useState('')
  const [days, setDays] = useState('90')
  const [isEndless, setEndless] = useState(false)
  // Each role adds one scope to those of the role below it.
  const offered = scopes.slice(0, roles.indexOf(role) + 1)
  const chosen = offered.filter((scope) => wanted.includes(scope))
  const models = modelNames.split(/[\s,，]+/).filter((model) => model !== '')
  const rights = isForModels ? { models } : { role, scopes: chosen }
  const hasRights = (isForModels ? models : chosen).length > 0
  const isLifetime = isEndless || /^[1-9]\d*$/.test(days.trim())
  const make = useChange(
    () => api.createToken({ name, ...rights, expires_in_days: isEndless ? null : Number(days) }),
    'tokens',
  )
  const faults = fieldFaults(make.error, ['name', 'models', 'expires_in_days'])
  const secret = make.data?.secret
  return (
    <Dialog
      title={t('tokens.new')}
      onClose={onClose}
      actions={
        secret === undefined ? (
          <>
            <Button onPress={onClose}>{common('action.cancel')}</Button>
            <Button
              look="main"
              isDisabled={name === '' || !hasRights || !isLifetime || make.isPending}
              onPress={() => make.mutate()}
            >
              {t('tokens.make')}
            </Button>
          </>
        ) : (
          <Button look="main" onPress={onClose}>
            {common('action.close')}
          </Button>
        )
      }
    >
      {secret === undefined ? (
        <Stack>
          <TextField
            label={common('column.name')}
            hint={t('tokens.nameHint')}
            value={name}
            fault={faults.at('name')}
            onChange={setName}
          />
          <Checkbox label={t('tokens.onlyPredict')} isSelected={isForModels} onChange={setForModels} />
          {isForModels ? (
            <TextField
              label={t('tokens.models')}
              hint={t('tokens.modelsHint')}
              value={modelNames}
              fault={faults.at('models')}
              onChange={setModelNames}
            />
          ) : (
            <>
              <Select
                label={t('users.role')}
                value={role}
                choices={roles
                  .slice(0, roles.indexOf(ownRole) + 1)
                  .map((value) => ({ value, label: t(`roles.${value}`) }))}
                onChange={setRole}
              />
              <div role="group" aria-label={t('tokens.may')}>
                <Stack>
                  {offered.map((scope) => (
                    <Checkbox
                      key={scope}
                      label={t(`tokens.scope.${scope}`)}
                      isSelected={chosen.includes(scope)}
                      onChange={(isOn) =>
                        setWanted(isOn ? [...wanted, scope] : wanted.filter((each) => each !== scope))
                      }
                    />
                  ))}
                </Stack>
              </div>
            </>
          )}
          <TextField
            label={t('tokens.lifetime')}
            value={days}
            isDisabled={isEndless}
            fault={isLifetime ? faults.at('expires_in_days') : t('tokens.noDays')}
            onChange={setDays}
          />
          <Checkbox label={t('tokens.untilRevoked')} isSelected={isEndless} onChange={setEndless} />
          <Fault error={faults.rest} />
        </Stack>
      ) : (
        <Stack>
          <Note tone="warn">{t('tokens.once')}</Note>
          <CodeBlock label={t('tokens.new')} text={secret} />
        </Stack>
      )}
    </Dialog>
  )
}
