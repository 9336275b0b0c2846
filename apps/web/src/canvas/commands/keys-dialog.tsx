import { useTranslation } from 'react-i18next'
import { Dialog } from '../../ui/dialog.tsx'
import { editorCommands } from './editor-commands.ts'
import { showKeys } from './keys.ts'
import styles from './keys-dialog.module.css'

export function KeysDialog({ onClose }: { readonly onClose: () => void }) {
  const { t } = useTranslation('editor')
  return (
    <Dialog title={t('command.keys')} onClose={onClose} size="large">
      <div className={styles['groups']}>
        {(['test', 'edit', 'view', 'document'] as const).map((group) => (
          <section key={group}>
            <h3>{t(`group.${group}`)}</h3>
            <dl>
              {editorCommands
                .filter((command) => command.group === group && command.keys !== undefined)
                .map(({ id, keys = [] }) => (
                  <div key={id}>
                    <dt>{t(`command.${id}`)}</dt>
                    <dd>
                      {keys.map((combination, index) => (
                        <span key={combination}>
                          {index > 0 && ` ${t('or')} `}
                          {showKeys(combination).map((key) => (
                            <kbd key={key}>{key}</kbd>
                          ))}
                        </span>
                      ))}
                    </dd>
                  </div>
                ))}
            </dl>
          </section>
        ))}
        <section>
          <h3>{t('group.mouse')}</h3>
          <dl>
            {(['frame', 'several', 'addHere', 'dropEdge', 'pan'] as const).map((id) => (
              <div key={id}>
                <dt>{t(`mouse.${id}.does`)}</dt>
                <dd>{t(`mouse.${id}.how`)}</dd>
              </div>
            ))}
          </dl>
        </section>
      </div>
    </Dialog>
  )
}
