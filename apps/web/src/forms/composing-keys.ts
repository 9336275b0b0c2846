/**
 * Hides keys that an input method handles from every handler of the page. During Chinese input, Enter confirms the typed
 * letters and Escape drops them; neither may add an item, start a search or close a dialog.
 */
export function ignoreComposingKeys(): void {
  const stop = (event: KeyboardEvent): void => {
    // Safari ends the composition first, and marks the key only with the code 229.
    // oxlint-disable-next-line typescript/no-deprecated
    const isComposing = event.isComposing || event.keyCode === 229
    if (isComposing && ['Enter', 'Escape', 'ArrowUp', 'ArrowDown'].includes(event.key))
      event.stopPropagation()
  }
  window.addEventListener('keydown', stop, { capture: true })
}
