/**
 * An interactive space-time diagram (Lamport 1978): actors side by side, time downward. The exported page and the dashboard both
 * mount it. It lives in a shadow root and follows the `color-scheme` of its host element.
 */
import { messageOf } from '../../../base/errors.js'
import { type Divergence, firstDivergence, formatDivergence } from '../difference.js'
import { lineOf, originOf, type TraceFile } from '../event.js'
import { parseTrace } from '../file.js'
import { involvedActors, isHeartbeat, isRaft, isUserSystem, openingEvent, type Visibility } from '../focus.js'
import { readRun } from '../run.js'
import { triggerOf } from '../states.js'
import { topicOf } from '../topic.js'
import { attachRoot, button, element, make, observeAppearance } from './dom.js'
import { drawDiagram } from './draw.js'
import { type Commands, listen } from './input.js'
import { rowHeight } from './layout.js'
import { type Shortcut, viewerMarkup } from './markup.js'
import { drawMap } from './minimap.js'
import { Model } from './model.js'
import { type PanelActions, showDetails, showFilters, showStatus } from './panel.js'
import { type Palette, readPalette } from './scene.js'
import { findRecords } from './search.js'
import { viewerStyle } from './style.js'
import { Viewport } from './viewport.js'

export interface ViewerOptions {
  /** The viewer is part of a larger page: it offers no comparison. */
  readonly embedded?: boolean
  /** For part of a page: only the diagram, the states and the selected value. It takes keys only while it has the focus. */
  readonly compact?: boolean
  /** Whether to show the table of the actors' states. Default: true. */
  readonly showsState?: boolean
  /** The page's own keys, which the help lists first. */
  readonly shortcuts?: readonly Shortcut[]
}

export class TraceViewer implements Commands, PanelActions {
  readonly root: ShadowRoot
  readonly viewport: Viewport
  /** Stops observing the page. */
  readonly close: () => void
  #model: Model
  #comparison: { other: Model; shown: 'A' | 'B'; readonly divergence: Divergence | undefined } | undefined
  #palette: Palette
  #hovered = -1
  #matches: ReadonlySet<number> = new Set()
  #showsCausality = false
  #isDrawPending = false

  /** `host` is an element of the page that has a height and no shadow root yet. */
  constructor(
    host: HTMLElement,
    file: TraceFile,
    { embedded = false, compact = false, showsState = true, shortcuts = [] }: ViewerOptions = {},
  ) {
    host.toggleAttribute('data-compact', compact)
    host.toggleAttribute('data-stateless', !showsState)
    this.root = attachRoot(host, viewerStyle, viewerMarkup(shortcuts))
    this.#model = new Model(readRun(file.header, file.records))
    this.#palette = readPalette(this.#element('swatch'))
    this.viewport = new Viewport(
      this.#element<HTMLCanvasElement>('diagram'),
      () => this.#model,
      () => this.#draw(),
    )
    this.#element('compare').hidden = embedded
    const stopListening = listen(this, compact ? host : document)
    const stopObserving = observeAppearance(this.#element('stage'), () => {
      this.#palette = readPalette(this.#element('swatch'))
      this.viewport.resized()
    })
    this.close = () => {
      stopListening()
      stopObserving()
    }
    this.#showRun()
    this.#focusOn(openingEvent(this.#model.run))
  }

  get visibility(): Visibility {
    const { actors, hiddenTypes, foldsHeartbeats } = this.#model.filter
    return { actors: actors && [...actors], hiddenTypes: [...hiddenTypes], foldsHeartbeats }
  }

  /** Shows a longer or shorter trace of the same system, scrolled to its end. Filters and zoom are kept. */
  update(file: TraceFile): void {
    const { filter, axis, zoom, run } = this.#model
    const next = readRun(file.header, file.records)
    const { records } = next
    if (isUserSystem(file.records)) {
      const known = new Set(involvedActors(run, -1))
      for (const name of involvedActors(next, -1)) if (!known.has(name)) filter.actors?.add(name)
    }
    for (const { kind, actor } of records.slice(run.records.length)) if (kind === 'fault' || kind === 'crashed') filter.actors?.add(actor)
    this.#model = Object.assign(new Model(next, filter), { axis, zoom })
    const { rows, folds } = this.#model
    const violation = rows.findLast((i) => i >= run.records.length && records[i]?.kind === 'violation')
    const last = rows.findLast((i) => !folds.has(i)) ?? -1
    // A handler's change of state is shown at the event that ran it, not at the messages that it sent.
    this.#model.selected = violation ?? (this.#model.hasValues && last >= 0 ? triggerOf(records, last) : last)
    this.#setInspecting(false)
    this.#showRun()
    this.viewport.scrollToShare(1)
  }

  #element<T extends HTMLElement = HTMLElement>(id: string): T {
    return element<T>(this.root, id)
  }

  /** An event that the user has selected gets its causality, and its details even in a small viewer. */
  #setInspecting(isInspecting: boolean): void {
    this.#showsCausality = isInspecting
    this.#element('body').classList.toggle('inspecting', isInspecting)
  }

  #draw(): void {
    if (this.#isDrawPending) return
    this.#isDrawPending = true
    window.requestAnimationFrame(() => {
      this.#isDrawPending = false
      const { left, layout, width, height } = this.viewport
      if (width <= 0 || height <= 0) return
      const scene = {
        model: this.#model,
        palette: this.#palette,
        left,
        layout,
        hovered: this.#hovered,
        matches: this.#matches,
        showsCausality: this.#showsCausality,
        divergence: this.#comparison?.divergence?.at ?? -1,
      }
      showStatus(this.root, this.#model, drawDiagram(this.#element<HTMLCanvasElement>('diagram'), scene), this.#comparison?.shown)
      drawMap(this.#element<HTMLCanvasElement>('map'), scene)
    })
  }

  #showRun(): void {
    const { header, records } = this.#model.run
    this.#element('title').textContent = header.title ?? originOf(header)
    this.#element('origin').textContent = header.title === undefined ? '' : originOf(header)
    this.#element('question').textContent = header.question ?? ''
    this.#element<HTMLButtonElement>('violation').disabled = !records.some(({ kind }) => kind === 'violation')
    this.#element<HTMLButtonElement>('crash').disabled = !records.some(({ kind }) => kind === 'crashed' || kind === 'fault')
    this.#element('raft').hidden = header.source !== 'cluster' || !records.some(isRaft)
    this.#element('swap').hidden = !this.#comparison
    this.#element('swap').textContent = `Run ${this.#comparison?.shown ?? 'A'}`
    showFilters(this.#model, this)
    showDetails(this.#model, this)
    this.search(false)
  }

  /** Shows an incident with the actors involved. With -1, shows the first message between the main actors. */
  #focusOn(incident: number): void {
    const model = this.#model
    const { records } = model.run
    model.filter.actors = new Set(involvedActors(model.run, incident))
    this.#applyFilters()
    this.select(incident)
    this.#setInspecting(false)
    // The causes of a violation are above it, and the effects of a fault are below it.
    if (incident >= 0) this.viewport.scrollToRecord(incident, records[incident]?.kind === 'violation' ? 0.85 : 0.2)
    else this.viewport.scrollToRecord(model.rows.find((i) => records[i]?.kind === 'sent') ?? 0, 0.05)
  }

  #applyFilters(): void {
    this.filtered()
    showFilters(this.#model, this)
  }

  filtered(): void {
    const model = this.#model
    const anchor = this.viewport.anchor()
    model.refilter()
    model.zoom = Math.max(model.zoom, this.viewport.fitZoom())
    this.viewport.scrollToRecord(anchor)
    showDetails(model, this)
  }

  toggleActors(): void {
    const { filter, run, selected } = this.#model
    filter.actors = filter.actors ? undefined : new Set(involvedActors(run, selected))
    this.#applyFilters()
  }

  toggleHeartbeats(): void {
    this.#model.filter.foldsHeartbeats = !this.#model.filter.foldsHeartbeats
    this.filtered()
  }

  toggleRaft(): void {
    this.#model.filter.foldsRaft = !this.#model.filter.foldsRaft
    this.filtered()
  }

  /** Selects a record, lifting the filters that hide it. */
  select(index: number): void {
    const { run, rowOf, folds, filter } = this.#model
    const record = run.records[index]
    this.#model.selected = index
    this.#setInspecting(true)
    if (record && (rowOf[index] === -1 || folds.has(index))) {
      filter.actors?.add(record.actor).add(record.peer ?? record.actor)
      filter.hiddenTypes.delete(topicOf(record))
      filter.method = filter.request = filter.object = ''
      if (isRaft(record)) filter.foldsRaft = false
      if (isHeartbeat(record)) filter.foldsHeartbeats = false
      this.#applyFilters()
    }
    if (record) this.viewport.reveal(index)
    showDetails(this.#model, this)
    this.#draw()
  }

  follow({ request = '', object = '' }: { readonly request?: string; readonly object?: string }): void {
    const model = this.#model
    Object.assign(model.filter, { request, object })
    if ((request || object) && model.axis === 'order') model.zoom = Math.max(model.zoom, rowHeight)
    this.#applyFilters()
  }

  followSelected(what: 'request' | 'object'): void {
    const { request = '', objects = [] } = this.#model.run.records[this.#model.selected] ?? {}
    this.follow(what === 'request' ? { request } : { object: objects[0] ?? '' })
  }

  release(): void {
    if (this.#model.filter.request || this.#model.filter.object) this.follow({})
    else this.select(-1)
  }

  /** Searches the whole run. While typing it jumps only among visible events, so that half a word does not lift the filters. */
  search(jump = true): void {
    const words = this.#element<HTMLInputElement>('search').value.trim()
    const model = this.#model
    const found = words === '' ? [] : findRecords({ model, palette: this.#palette }, words)
    this.#matches = new Set(found)
    this.#element<HTMLButtonElement>('search-next').disabled = this.#element<HTMLButtonElement>('search-previous').disabled =
      found.length === 0
    this.#element('found').textContent = words === '' ? '' : `${found.length.toLocaleString('en')} found`
    const visible = found.filter((i) => model.rowOf[i] !== -1 && !model.folds.has(i))
    const first = visible.find((i) => model.yOf(i) >= model.top) ?? visible[0]
    if (jump && first !== undefined) this.nextMatch(1, first - 1)
    this.#draw()
  }

  nextMatch(by: 1 | -1, from = this.#model.selected): void {
    const all = [...this.#matches]
    const next = by > 0 ? (all.find((i) => i > from) ?? all[0]) : (all.findLast((i) => i < from) ?? all.at(-1))
    if (next === undefined) return
    this.select(next)
    this.#element('found').textContent = `${all.indexOf(next) + 1} of ${all.length.toLocaleString('en')}`
  }

  toViolation(): void {
    this.#jumpTo(['violation'], -1)
  }

  toCrash(): void {
    this.#jumpTo(['crashed', 'fault'], this.#model.selected)
  }

  #jumpTo(kinds: readonly string[], from: number): void {
    const { run, filter } = this.#model
    const after = run.records.findIndex(({ kind }, i) => i > from && kinds.includes(kind))
    const found = after >= 0 ? after : run.records.findIndex(({ kind }) => kinds.includes(kind))
    if (found < 0) return
    if (filter.actors) this.#focusOn(found)
    else this.select(found)
  }

  step(by: 1 | -1, anyActor: boolean): void {
    const { rows, run, selected, top, folds } = this.#model
    const fits = (i: number) => !folds.has(i) && (anyActor || selected < 0 || run.actorOf[i] === run.actorOf[selected])
    const from = selected < 0 ? (rows[this.#model.rowAt(top)] ?? 0) - by : selected
    const next = by > 0 ? rows.find((i) => i > from && fits(i)) : rows.findLast((i) => i < from && fits(i))
    if (next !== undefined) this.select(next)
  }

  toPartner(kind: 'sent' | 'received'): void {
    const { run, selected } = this.#model
    const partner = run.partner[selected] ?? -1
    if (run.records[partner]?.kind === kind) this.select(partner)
  }

  hover(x: number, y: number): void {
    const found = this.viewport.recordAt(x, y)
    const record = this.#model.run.records[found]
    const tip = this.#element('tip')
    tip.hidden = !record
    if (record) {
      const text = `${record.at.toFixed(3)} ms · ${record.actor} ${lineOf(record)}`
      tip.textContent = this.#model.folds.has(found) ? 'Click to unfold' : text
      tip.style.left = `${Math.max(0, Math.min(x + 16, this.viewport.width - 300))}px`
      tip.style.top = `${y + 16}px`
    }
    this.#element('diagram').style.cursor = record ? 'pointer' : 'default'
    if (found !== this.#hovered) this.#draw()
    this.#hovered = found
  }

  async compareWith(text: Promise<string>, name: string): Promise<void> {
    try {
      this.compare(parseTrace(await text))
    } catch (error) {
      this.#showBanner(`${name}: ${messageOf(error)}`)
    }
  }

  /** Loads a second run and goes to the first difference. */
  compare({ header, records }: TraceFile): void {
    if (this.#comparison?.shown === 'B') this.swap()
    const other = new Model(readRun(header, records), this.#model.filter)
    const divergence = firstDivergence(this.#model.run.records, other.run.records)
    this.#comparison = { other, shown: 'A', divergence }
    this.#showRun()
    if (!divergence) return this.#showBanner('The two runs are identical.')
    this.#showBanner(
      button('Show', 'First difference (d)', () => this.toDivergence()),
      make('pre', {}, formatDivergence(divergence)),
    )
    this.toDivergence()
  }

  #showBanner(...content: (HTMLElement | string)[]): void {
    this.#element('banner').hidden = false
    this.#element('banner').replaceChildren(...content)
  }

  toDivergence(): void {
    const divergence = this.#comparison?.divergence
    if (divergence) this.select(Math.min(divergence.at, this.#model.run.records.length - 1))
  }

  swap(): void {
    if (!this.#comparison) return
    const { zoom, top, axis, selected } = this.#model
    const { other, shown, divergence } = this.#comparison
    this.#comparison = { other: this.#model, shown: shown === 'A' ? 'B' : 'A', divergence }
    this.#model = Object.assign(other, { zoom, axis })
    other.refilter()
    this.#showRun()
    this.viewport.scrollTo(top)
    this.select(Math.min(selected, other.run.records.length - 1))
  }
}
