import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { timeOfDay } from '../lib/format.js'

/** Follows its last line unless the reader has scrolled up. */
export function Log({ children }: { children: ComponentChildren }) {
  const ref = useRef<HTMLDivElement>(null)
  const follows = useRef(true)
  useLayoutEffect(() => {
    if (follows.current) ref.current?.scrollTo(0, ref.current.scrollHeight)
  })
  return (
    <div
      ref={ref}
      role="log"
      aria-live="off"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls by keyboard
      tabIndex={0}
      class="log scroll mono"
      onScroll={({ currentTarget: box }) => (follows.current = box.scrollHeight - box.scrollTop - box.clientHeight < 24)}
    >
      {children}
    </div>
  )
}

export function LogLine({
  at,
  level,
  source,
  children,
}: {
  at: number
  level?: string | undefined
  source?: ComponentChildren
  children: ComponentChildren
}) {
  return (
    <div class="log-line">
      <time class="muted" title={new Date(at).toISOString()}>
        {timeOfDay(at)}
      </time>
      {source}
      <span class={level === 'error' ? 'toned bad' : level === 'warn' ? 'toned warn' : ''}>{children}</span>
    </div>
  )
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: a terminal's colour codes start with ESC
export const withoutColors = (text: string): string => text.replace(/\x1b\[[\d;]*[mK]/g, '')
