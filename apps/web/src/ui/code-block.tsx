import { CopyButton } from './copy-button.tsx'
import styles from './learn.module.css'

export const CodeBlock = ({ label, text }: { readonly label: string; readonly text: string }) => (
  <div className={styles['code']}>
    <pre tabIndex={0} aria-label={label}>
      {text}
    </pre>
    <div>
      <CopyButton text={text} />
    </div>
  </div>
)
