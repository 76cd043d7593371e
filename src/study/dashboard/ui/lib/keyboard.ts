import { useLayoutEffect } from 'preact/hooks'

/** Single-key shortcuts, by KeyboardEvent.key. They are off in text fields and dialogs. */
export function useShortcuts(shortcuts: Readonly<Record<string, () => void>>): void {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || !shortcuts[event.key]) return
      if ((event.target as Element).closest('input, textarea, select, dialog')) return
      event.preventDefault()
      shortcuts[event.key]?.()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  })
}
