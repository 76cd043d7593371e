import { focusOn } from '../lib/focus.js'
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

/** In a view without a list, the focus goes to the view. */
export const focusList = (): void => focusOn(document.querySelector<HTMLElement>('[role="listbox"]') ?? document.querySelector('main'))
