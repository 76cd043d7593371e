/** Makes the browser ask before it reloads, closes or leaves the site, whenever `wouldLoseWork` returns true. */
export function askBeforeLeaving(wouldLoseWork: () => boolean): void {
  addEventListener('beforeunload', (event) => {
    if (wouldLoseWork()) event.preventDefault()
  })
}
