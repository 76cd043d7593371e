import { setParams, useRoute } from '../lib/router.js'

/** A view's main text field. Its value is the `q` parameter, and Down moves to the list. */
export function Filter({ label }: { label: string }) {
  return (
    <input
      type="search"
      aria-label={label}
      aria-keyshortcuts="/"
      placeholder={label}
      value={useRoute().params['q'] ?? ''}
      onInput={({ currentTarget }) => setParams({ q: currentTarget.value }, { replace: true })}
      onKeyDown={(event) => {
        if (event.key !== 'ArrowDown') return
        event.preventDefault()
        focusList()
      }}
    />
  )
}

export const focusList = (): void => document.querySelector<HTMLElement>('[role="listbox"]')?.focus({ preventScroll: true })
