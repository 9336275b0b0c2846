/** The operator of a run that is looked at, which all tabs share. */
export interface ChooseProps {
  readonly chosen: string
  readonly choose: (id: string) => void
}
