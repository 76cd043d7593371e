/** Keeps the keyboard's focus in a useful place. */
import type { RefObject } from 'preact'
import { useLayoutEffect } from 'preact/hooks'

/** Also works for an element that is no control. */
export function focusOn(element: HTMLElement | null | undefined): void {
  if (element && !element.hasAttribute('tabindex') && element.tabIndex < 0) {
    element.tabIndex = -1
    element.addEventListener('blur', () => element.removeAttribute('tabindex'), { once: true })
  }
  element?.focus({ preventScroll: true })
}

/** If the focus is lost when the component goes away, it moves to what had it before, with `toOpener`, or to the surrounding card. */
export function useFocusFallback(ref: RefObject<HTMLElement | null>, { toOpener = false } = {}): void {
  useLayoutEffect(() => {
    const element = ref.current
    const opener = toOpener ? (document.activeElement as HTMLElement | null) : null
    const candidates = [opener, element?.closest('section'), document.querySelector('main')]
    return () => {
      if (!element?.contains(document.activeElement)) return
      queueMicrotask(() => document.activeElement === document.body && focusOn(candidates.find((one) => one?.isConnected)))
    }
  }, [])
}

/** A key handler for a list of links that is one stop for Tab. Up and Down move between its links. */
export function moveBetweenLinks(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
  if (!step) return
  event.preventDefault()
  const links: HTMLElement[] = [...(event.currentTarget as HTMLElement).querySelectorAll('a')]
  links[links.indexOf(event.target as HTMLElement) + step]?.focus()
}
