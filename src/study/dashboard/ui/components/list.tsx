/** A list with columns that renders only the visible rows. */
import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useSize } from '../lib/size.js'

const rowHeight = 30
const spareRows = 6

interface ListProps<T> {
  label: string
  items: readonly T[]
  /** A value for grid-template-columns. */
  columns: string
  header: ComponentChildren
  selected: string | undefined
  keyOf(item: T): string
  onOpen(item: T): void
  children(item: T): ComponentChildren
}

export function List<T>({ label, items, columns, header, selected, keyOf, onOpen, children }: ListProps<T>) {
  const id = useId()
  const viewport = useRef<HTMLDivElement>(null)
  const pageRows = Math.max(1, Math.floor(useSize(viewport).height / rowHeight) - 1)
  const [topRow, setTopRow] = useState(0)
  const [cursorKey, setCursorKey] = useState(selected)
  const indexOf = (key: string | undefined) => (key === undefined ? -1 : items.findIndex((item) => keyOf(item) === key))
  const cursor = Math.max(0, indexOf(cursorKey))
  const moveTo = (index: number): void => {
    const item = items[index]
    const element = viewport.current
    if (!item || !element) return
    setCursorKey(keyOf(item))
    element.scrollTop = Math.min(index * rowHeight, Math.max(element.scrollTop, (index + 2) * rowHeight - element.clientHeight))
  }
  useLayoutEffect(() => moveTo(indexOf(selected)), [selected])
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: pageRows, PageUp: -pageRows, End: items.length, Home: -items.length }[event.key]
    if (step) moveTo(Math.max(0, Math.min(items.length - 1, cursor + step)))
    else if (['Enter', ' '].includes(event.key) && items[cursor]) onOpen(items[cursor])
    else return
    event.preventDefault()
  }
  const first = Math.max(0, Math.min(topRow, items.length - pageRows) - spareRows)
  const row = (item: T, index: number) => (
    // biome-ignore lint/a11y/useKeyWithClickEvents lint/a11y/useFocusableInteractive: the listbox has the focus and the keys
    <div
      key={keyOf(item)}
      id={`${id}-${index}`}
      role="option"
      class={index === cursor ? 'list-row cursor' : 'list-row'}
      aria-selected={keyOf(item) === selected}
      aria-posinset={index + 1}
      aria-setsize={items.length}
      onClick={() => onOpen(item)}
    >
      {children(item)}
    </div>
  )
  return (
    <div
      ref={viewport}
      class="list scroll"
      style={{ '--columns': columns, '--row-height': `${rowHeight}px` }}
      onScroll={({ currentTarget }) => setTopRow(Math.floor(currentTarget.scrollTop / rowHeight))}
    >
      <div class="list-row list-head">{header}</div>
      <div
        role="listbox"
        tabIndex={0}
        aria-label={label}
        aria-activedescendant={`${id}-${cursor}`}
        style={{ height: `${items.length * rowHeight}px`, paddingTop: `${first * rowHeight}px` }}
        onKeyDown={onKeyDown}
      >
        {items.slice(first, first + pageRows + 2 * spareRows).map((item, offset) => row(item, first + offset))}
      </div>
    </div>
  )
}
