/** Buttons that call the server, and the messages that report the outcome. */
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { messageOf } from '../../../../base/errors.js'
import { useFocusFallback } from '../lib/focus.js'
import { Store, useStore } from '../lib/store.js'

const latest = new Store<{ text: string; tone: 'ok' | 'bad' } | undefined>(undefined)
let timer = 0

export function toast(text: string, tone: 'ok' | 'bad' = 'ok'): void {
  latest.set({ text, tone })
  clearTimeout(timer)
  timer = setTimeout(() => latest.set(undefined), tone === 'ok' ? 3_000 : 10_000)
}

/** It takes room in the layout instead of covering a control: a success in the header, and a longer error below the view. */
export function Toast({ tone }: { tone: 'ok' | 'bad' }) {
  const message = useStore(latest)
  return (
    <output class={`toast ${tone}`} aria-live="polite">
      {message?.tone === tone && message.text}
    </output>
  )
}

interface ActionProps {
  run(): Promise<unknown>
  /** Shown after success. */
  done?: string
  class?: string
  title?: string
  disabled?: boolean
  /** Enter in a field of the surrounding form presses it. */
  submit?: boolean
  children: ComponentChildren
}

export function Action({ run, done, submit, disabled, ...rest }: ActionProps) {
  const ref = useRef<HTMLButtonElement>(null)
  useFocusFallback(ref)
  const [isBusy, setBusy] = useState(false)
  const press = async (event: MouseEvent): Promise<void> => {
    event.preventDefault()
    // The second half of a double click could hit the next step's button, such as Save after Review.
    if (disabled || isBusy || event.detail > 1) return
    setBusy(true)
    await run().then(
      () => done && toast(done),
      (error: unknown) => toast(messageOf(error), 'bad'),
    )
    setBusy(false)
  }
  // With the `disabled` attribute, a button would lose the focus.
  return <button ref={ref} type={submit ? 'submit' : 'button'} aria-disabled={disabled} aria-busy={isBusy} onClick={press} {...rest} />
}
