/** Maps keys, the pointer and the toolbar to the viewer's commands. */
import { element } from './dom.js'
import type { Viewport } from './viewport.js'

export interface Commands {
  readonly root: ShadowRoot
  readonly viewport: Viewport
  toggleActors(): void
  toggleHeartbeats(): void
  toggleRaft(): void
  /** Negative coordinates mean that the pointer has left the diagram. */
  hover(x: number, y: number): void
  select(record: number): void
  step(by: 1 | -1, anyActor: boolean): void
  toPartner(kind: 'sent' | 'received'): void
  search(): void
  nextMatch(by: 1 | -1): void
  toViolation(): void
  toCrash(): void
  followSelected(what: 'request' | 'object'): void
  follow(what: { readonly object: string }): void
  release(): void
  swap(): void
  toDivergence(): void
  compareWith(text: Promise<string>, name: string): void
}

const lineHeight = 18

/** Listens to the keys pressed within `scope`. Returns a function that stops that. */
export function listen(commands: Commands, scope: GlobalEventHandlers): () => void {
  listenToPointer(commands)
  listenToControls(commands)
  const onKey = (event: KeyboardEvent): void => {
    if (event.ctrlKey || event.metaKey || event.altKey) return
    // The embedding page cannot see into the shadow root, and would take these keys for its shortcuts.
    if (isTyping(event) || event.composedPath().some((target) => target instanceof HTMLDialogElement)) return event.stopPropagation()
    const run = keyOf(event, commands)
    if (!run) return
    event.preventDefault()
    run()
  }
  scope.addEventListener('keydown', onKey)
  return () => scope.removeEventListener('keydown', onKey)
}

/** Reports whether the focused control handles this key. Escape removes the focus from a field. */
function isTyping(event: KeyboardEvent): boolean {
  const { key } = event
  const [target] = event.composedPath()
  if (!(target instanceof HTMLElement)) return false
  if (target.tagName === 'TEXTAREA' || target.isContentEditable) return true
  const field = target.tagName === 'SELECT' || (target instanceof HTMLInputElement && target.type !== 'checkbox')
  const pressing = (target.tagName === 'BUTTON' || target.tagName === 'SUMMARY') && (key === 'Enter' || key === ' ')
  if (field && key === 'Escape') target.blur()
  return field || pressing
}

function keyOf({ key, shiftKey }: KeyboardEvent, commands: Commands): (() => void) | undefined {
  const { root, viewport } = commands
  const keys: Readonly<Record<string, () => void>> = {
    ArrowDown: () => commands.step(1, shiftKey),
    ArrowUp: () => commands.step(-1, shiftKey),
    ArrowLeft: () => commands.toPartner('sent'),
    ArrowRight: () => commands.toPartner('received'),
    PageDown: () => viewport.scrollBy(viewport.height * 0.9),
    PageUp: () => viewport.scrollBy(-viewport.height * 0.9),
    Home: () => viewport.scrollToShare(0),
    End: () => viewport.scrollToShare(1),
    '+': () => viewport.zoomBy(1.35),
    '=': () => viewport.zoomBy(1.35),
    '-': () => viewport.zoomBy(1 / 1.35),
    '0': () => viewport.fit(),
    t: () => viewport.toggleAxis(),
    '/': () => element<HTMLInputElement>(root, 'search').select(),
    n: () => commands.nextMatch(1),
    N: () => commands.nextMatch(-1),
    v: () => commands.toViolation(),
    c: () => commands.toCrash(),
    r: () => commands.followSelected('request'),
    o: () => commands.followSelected('object'),
    a: () => commands.toggleActors(),
    h: () => commands.toggleHeartbeats(),
    x: () => commands.swap(),
    d: () => commands.toDivergence(),
    '?': () => element<HTMLDialogElement>(root, 'keys').showModal(),
    Escape: () => commands.release(),
  }
  return keys[key]
}

function listenToPointer(commands: Commands): void {
  const { root, viewport } = commands
  const diagram = element<HTMLCanvasElement>(root, 'diagram')
  const map = element<HTMLCanvasElement>(root, 'map')
  diagram.addEventListener(
    'wheel',
    (event) => {
      event.preventDefault()
      const unit = event.deltaMode === 1 ? lineHeight : event.deltaMode === 2 ? viewport.height : 1
      if (event.ctrlKey || event.metaKey)
        return viewport.zoomBy(Math.exp(-event.deltaY * unit * 0.002), event.offsetY - viewport.layout.headHeight)
      if (event.shiftKey) return viewport.slideBy((event.deltaY || event.deltaX) * unit)
      viewport.scrollBy(event.deltaY * unit)
      if (event.deltaX !== 0) viewport.slideBy(event.deltaX * unit)
    },
    { passive: false },
  )
  let dragged: { x: number; y: number; moved: boolean } | undefined
  diagram.addEventListener('pointerdown', (event) => {
    dragged = { x: event.offsetX, y: event.offsetY, moved: false }
  })
  diagram.addEventListener('pointermove', (event) => {
    if (!dragged || event.buttons === 0) return commands.hover(event.offsetX, event.offsetY)
    const dx = dragged.x - event.offsetX
    const dy = dragged.y - event.offsetY
    if (!dragged.moved && Math.abs(dx) + Math.abs(dy) < 5) return
    diagram.setPointerCapture(event.pointerId)
    viewport.scrollBy(dy)
    viewport.slideBy(dx)
    dragged = { x: event.offsetX, y: event.offsetY, moved: true }
  })
  diagram.addEventListener('pointerup', (event) => {
    if (dragged && !dragged.moved) commands.select(viewport.recordAt(event.offsetX, event.offsetY))
    dragged = undefined
  })
  diagram.addEventListener('pointerleave', () => commands.hover(-1, -1))
  const jump = (event: PointerEvent) => {
    if (event.buttons === 0) return
    map.setPointerCapture(event.pointerId)
    viewport.scrollToShare(event.offsetY / map.getBoundingClientRect().height)
  }
  map.addEventListener('pointerdown', jump)
  map.addEventListener('pointermove', jump)
}

function listenToControls(commands: Commands): void {
  const { root, viewport } = commands
  const click = (id: string, run: () => void) => element(root, id).addEventListener('click', run)
  click('violation', () => commands.toViolation())
  click('crash', () => commands.toCrash())
  click('everyone', () => commands.toggleActors())
  click('heartbeats', () => commands.toggleHeartbeats())
  click('raft', () => commands.toggleRaft())
  click('axis', () => viewport.toggleAxis())
  click('zoom-in', () => viewport.zoomBy(1.6))
  click('zoom-out', () => viewport.zoomBy(1 / 1.6))
  click('fit', () => viewport.fit())
  click('swap', () => commands.swap())
  click('help', () => element<HTMLDialogElement>(root, 'keys').showModal())
  click('search-next', () => commands.nextMatch(1))
  click('search-previous', () => commands.nextMatch(-1))
  const search = element<HTMLInputElement>(root, 'search')
  search.addEventListener('input', () => commands.search())
  search.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter') return
    event.preventDefault()
    commands.nextMatch(event.shiftKey ? -1 : 1)
  })
  const object = element<HTMLInputElement>(root, 'object')
  object.addEventListener('change', () => commands.follow({ object: object.value.trim() }))
  const other = element<HTMLInputElement>(root, 'other')
  other.addEventListener('change', () => {
    const file = other.files?.[0]
    if (file) commands.compareWith(file.text(), file.name)
    // Clear the input, so that choosing the same file again fires a change event.
    other.value = ''
    other.blur()
  })
}
