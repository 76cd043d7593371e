/** A CodeMirror editor in the site's colours. */
import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands'
import { javascript } from '@codemirror/lang-javascript'
import { bracketMatching, HighlightStyle, indentOnInput, syntaxHighlighting } from '@codemirror/language'
import { Compartment, EditorState } from '@codemirror/state'
import { Decoration, EditorView, highlightActiveLineGutter, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view'
import { tags } from '@lezer/highlight'
import { useLayoutEffect, useRef } from 'preact/hooks'

interface Props {
  value: string
  label: string
  language: 'javascript' | 'text'
  readOnly?: boolean
  /** Each new object selects its line, which counts from 1. */
  selected?: { readonly line: number } | undefined
  onChange(value: string): void
  /** Ctrl+Enter, or Cmd+Enter. */
  onSubmit?(): void
}

const colours = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--accent)' },
  { tag: [tags.string, tags.regexp], color: 'var(--ok)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--warn)' },
  { tag: [tags.function(tags.variableName), tags.function(tags.propertyName), tags.definition(tags.propertyName)], color: 'var(--info)' },
  { tag: tags.comment, color: 'var(--muted)', fontStyle: 'italic' },
])

const appearance = EditorView.theme({
  '&': { height: '100%' },
  '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '-2px' },
  '.cm-scroller': { font: '13px/1.45 var(--mono)', fontVariantLigatures: 'none' },
  '.cm-content': { caretColor: 'var(--text)', padding: '8px 0' },
  '.cm-content:focus-visible': { outline: 'none' },
  '.cm-gutters': { border: 'none', background: 'none', color: 'var(--muted)', fontSize: '11px', lineHeight: '19px' },
  '.cm-activeLineGutter': { background: 'none', color: 'var(--text)' },
})

/** A wrapped line continues further in than it began, so the code keeps its shape in a narrow column. */
const hangingIndent = EditorView.decorations.compute(['doc'], ({ doc }) =>
  Decoration.set(
    Array.from({ length: doc.lines }, (_, i) => {
      const { from, text } = doc.line(i + 1)
      const columns = Math.min(text.length - text.trimStart().length + 4, 20)
      return Decoration.line({ attributes: { style: `padding-left: ${columns + 1}ch; text-indent: -${columns}ch` } }).range(from)
    }),
  ),
)

const common = [
  EditorView.lineWrapping,
  hangingIndent,
  lineNumbers(),
  highlightActiveLineGutter(),
  highlightSpecialChars(),
  history(),
  indentOnInput(),
  bracketMatching(),
  syntaxHighlighting(colours),
  appearance,
  keymap.of([...defaultKeymap, ...historyKeymap, indentWithTab]),
]

const access = new Compartment()

/** Tab indents. Esc and then Tab leaves the editor. */
export function Editor(props: Props) {
  const { value, label, language, selected, readOnly = false } = props
  const host = useRef<HTMLDivElement>(null)
  const view = useRef<EditorView | undefined>(undefined)
  const latest = useRef(props)
  latest.current = props
  const submit = (): boolean => {
    latest.current.onSubmit?.()
    return true
  }
  const stateOf = (doc: string) =>
    EditorState.create({
      doc,
      extensions: [
        keymap.of([{ key: 'Mod-Enter', run: submit }]),
        common,
        language === 'javascript' ? javascript() : [],
        access.of(EditorState.readOnly.of(readOnly)),
        EditorView.contentAttributes.of({ 'aria-label': label }),
        EditorView.updateListener.of(({ docChanged, state }) => docChanged && latest.current.onChange(state.doc.toString())),
      ],
    })
  useLayoutEffect(() => {
    if (!view.current) view.current = new EditorView({ parent: host.current as HTMLElement, state: stateOf(value) })
    // Another text gets its own undo history.
    else if (view.current.state.doc.toString() !== value) view.current.setState(stateOf(value))
  }, [value])
  useLayoutEffect(() => view.current?.dispatch({ effects: access.reconfigure(EditorState.readOnly.of(readOnly)) }), [readOnly])
  useLayoutEffect(() => {
    if (!selected || !view.current) return
    const { doc } = view.current.state
    const { from, to } = doc.line(Math.min(selected.line, doc.lines))
    view.current.dispatch({ selection: { anchor: from, head: to }, effects: EditorView.scrollIntoView(from, { y: 'center' }) })
    view.current.focus()
  }, [selected])
  useLayoutEffect(() => {
    // Typing must not trigger the page's single-key shortcuts.
    host.current?.addEventListener('keydown', (event) => event.stopPropagation())
    return () => view.current?.destroy()
  }, [])
  return <div ref={host} class="code-editor fill" />
}
