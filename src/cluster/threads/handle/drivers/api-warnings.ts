/** Shows the API server's warnings to the library's user, as kubectl prints them. */

export type WarningListener = (text: string) => void

/** The key under which a call from another process adds its WarningListener to the options, so that the warnings reach that process. */
export const warningListener = Symbol('warningListener')

/** Returns a listener that emits each distinct text once, as a process warning. */
export function createWarningEmitter(): WarningListener {
  const emitted = new Set<string>()
  return (text) => {
    if (emitted.has(text)) return
    emitted.add(text)
    process.emitWarning(text, 'TroupeWarning', 'TROUPE_API_WARNING')
  }
}
