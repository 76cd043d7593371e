/** Small building blocks of every view. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Remote } from '../lib/api.js'
import { useFocusFallback } from '../lib/focus.js'
import { hrefWith } from '../lib/router.js'

export type Tone = 'ok' | 'warn' | 'bad' | 'accent' | 'neutral'

interface Titled {
  title: string
  children?: ComponentChildren
}

export const Badge = ({ tone = 'neutral', children }: { tone?: Tone; children: ComponentChildren }) => (
  <span class={`badge ${tone}`}>{children}</span>
)

export function Card({ title, tools, class: name = '', children }: Titled & { tools?: ComponentChildren; class?: string }) {
  return (
    <section class={`card ${name}`} aria-label={title}>
      <header>
        <h2>{title}</h2>
        {tools}
      </header>
      {children}
    </section>
  )
}

export function Empty({ title, children }: Titled) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  )
}

export function Notice({ tone = 'bad', children }: { tone?: Tone; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {children}
    </div>
  )
}

/** Renders the data when it has arrived. After an error, the last data stays visible under the message. */
export function Loaded<T>({ remote: { data, error }, children }: { remote: Remote<T>; children: (data: T) => ComponentChildren }) {
  if (data === undefined) return error ? <Empty title="Not available">{error.message}</Empty> : <div class="empty loading">Loading…</div>
  return (
    <>
      {error && error.code !== 'Disconnected' && <Notice tone="warn">{error.message}</Notice>}
      {children(data)}
    </>
  )
}

/** Links that set the `tab` parameter to a name. */
export function Tabs({ names, current }: { names: readonly string[]; current: string }) {
  return (
    <nav class="tabs" aria-label="Details">
      {names.map((name) => (
        <a key={name} href={hrefWith({ tab: name })} aria-current={name === current}>
          {name}
        </a>
      ))}
    </nav>
  )
}

/** Names and values. Undefined values are left out. */
export function Facts({ of, class: name = 'facts' }: { of: Readonly<Record<string, ComponentChildren>>; class?: 'facts' | 'stats' }) {
  const known = Object.entries(of).filter(([, value]) => value !== undefined)
  return (
    <dl class={name}>
      {known.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

export function Dialog({ title, onClose, children }: Titled & { onClose(): void }) {
  const ref = useRef<HTMLDialogElement>(null)
  useFocusFallback(ref, { toOpener: true })
  useLayoutEffect(() => ref.current?.showModal(), [])
  return (
    <dialog ref={ref} class="card" aria-label={title} onClose={onClose}>
      <header>
        <h2>{title}</h2>
        <button type="button" class="quiet" aria-label="Close" onClick={() => ref.current?.close()}>
          ✕
        </button>
      </header>
      <div class="pad stack">{children}</div>
    </dialog>
  )
}
