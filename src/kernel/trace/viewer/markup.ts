/** The viewer's elements. An embedding page can fill the slots `controls` and `panel`. */
import { make } from './dom.js'

/** The keys are separated by spaces. */
export type Shortcut = readonly [keys: string, action: string]

const shortcuts: readonly Shortcut[] = [
  ['↓ ↑', 'Next or previous event of the same actor; with Shift, of any actor'],
  ['← →', "Go to the message's sender or receiver"],
  ['r o', "Follow the event's request or object"],
  ['Esc', 'Stop following, then clear the selection'],
  ['/ n N', 'Search; next and previous match'],
  ['v c', 'First violation; next fault or crash'],
  ['a h', 'Show all actors; unfold heartbeats'],
  ['t + - 0', 'Time scale; zoom in and out (also Ctrl+wheel); whole run'],
  ['PgUp PgDn Home End', 'Scroll (Shift+wheel scrolls sideways)'],
  ['x d', 'Switch run; go to the first difference'],
]

const textField = { autocomplete: 'off', spellcheck: 'false' }
const group = (...children: HTMLElement[]) => make('span', { class: 'group' }, ...children)
const control = (id: string, text: string, title: string) =>
  make('button', { id, title, ...(text.length === 1 ? { 'aria-label': title } : {}) }, text)
const section = (title: string, ...children: HTMLElement[]) => make('details', {}, make('summary', {}, title), ...children)

function toolbar(): HTMLElement {
  const file = make('input', { id: 'other', type: 'file', accept: '.ndjson,.json,.jsonl,.txt' })
  return make(
    'div',
    { id: 'toolbar' },
    group(
      control('violation', 'First violation', 'Jump to the first violation (v)'),
      control('crash', 'Next fault', 'Jump to the next fault or crash (c)'),
    ),
    group(
      control('everyone', 'All actors', 'Show all actors, or only those involved (a)'),
      control('heartbeats', 'Heartbeats', 'Unfold or fold heartbeats (h)'),
      control('raft', 'Raft', 'Unfold or fold the messages between store replicas'),
      control('axis', 'Time scale', 'Space events by time, or evenly (t)'),
    ),
    group(control('zoom-out', '−', 'Zoom out (-)'), control('zoom-in', '+', 'Zoom in (+)'), control('fit', 'Fit', 'Whole run (0)')),
    group(
      make('input', { id: 'search', type: 'search', placeholder: 'Search ( / )', 'aria-label': 'Search events', ...textField }),
      control('search-previous', '↑', 'Previous match (N)'),
      control('search-next', '↓', 'Next match (n)'),
      make('output', { id: 'found', for: 'search' }),
    ),
    group(
      make('label', { id: 'compare', class: 'button', title: 'Compare with the trace of a second run (NDJSON)' }, 'Compare…', file),
      control('swap', 'Run A', 'Show the other run (x)'),
      control('help', '?', 'Keyboard shortcuts (?)'),
    ),
  )
}

function panel(): HTMLElement {
  return make(
    'aside',
    {},
    make('slot', { name: 'panel' }),
    make('section', { id: 'details', 'aria-live': 'polite' }),
    section(
      'Actors',
      group(control('all-actors', 'All', 'Show all actors'), control('no-actors', 'None', 'Hide all actors')),
      make('label', {}, make('input', { id: 'hidden-peers', type: 'checkbox' }), 'Include messages with hidden actors'),
      make('div', { id: 'actors' }),
    ),
    section('Message types', make('div', { id: 'types', class: 'chips' })),
    section('Method', make('select', { id: 'method', 'aria-label': 'Method' })),
    section(
      'Follow an object',
      make('input', { id: 'object', list: 'objects', placeholder: 'pods/default/…', 'aria-label': 'Object', ...textField }),
      make('datalist', { id: 'objects' }),
    ),
  )
}

export function viewerMarkup(pageShortcuts: readonly Shortcut[]): HTMLElement[] {
  const rows = [...pageShortcuts, ...shortcuts].map(([keys, action]) =>
    make('tr', {}, make('td', {}, ...keys.split(' ').map((key) => make('kbd', {}, key))), make('td', {}, action)),
  )
  const stage = make(
    'div',
    { id: 'stage' },
    make('canvas', {
      id: 'diagram',
      tabindex: '0',
      'aria-label': 'Space-time diagram. Arrow keys move between events; details are in the panel.',
    }),
    make('canvas', { id: 'map', 'aria-hidden': 'true' }),
    make('div', { id: 'tip', hidden: '' }),
  )
  const states = make('section', { id: 'states', tabindex: '0', 'aria-label': 'State of the actors', hidden: '' })
  return [
    make('div', { id: 'heading' }, make('h1', { id: 'title' }), make('span', { id: 'origin' }), make('p', { id: 'question' })),
    make('slot', { name: 'controls' }),
    toolbar(),
    make('div', { id: 'banner', role: 'status', hidden: '' }),
    make('div', { id: 'body' }, make('div', { id: 'main' }, stage, states), panel()),
    make('div', { id: 'status' }),
    make('span', { id: 'swatch', hidden: '' }),
    make(
      'dialog',
      { id: 'keys' },
      make('h2', {}, 'Keyboard shortcuts'),
      make('table', {}, ...rows),
      make('form', { method: 'dialog' }, make('button', {}, 'Close')),
    ),
  ]
}
