import type { PortType } from '@celeriac/dag'

/** Each type has a letter, a shape and a colour of its own (`port.module.css`), so that none of them is needed alone. */
export const portLetters: Readonly<Record<PortType, string>> = {
  Table: 'T',
  Model: 'M',
  Transform: 'F',
  Report: 'R',
  Deployment: 'D',
}
