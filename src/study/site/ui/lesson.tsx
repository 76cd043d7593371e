/** A lesson or lab: its story and code on the left, and the run on the right. Either can fill the window. */
import './lesson.css'
import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { Card, Dialog } from '../../dashboard/ui/components/basics.js'
import { Diff } from '../../dashboard/ui/components/diff.js'
import { useShortcuts } from '../../dashboard/ui/lib/keyboard.js'
import { href, type Params } from '../../dashboard/ui/lib/router.js'
import { useStore } from '../../dashboard/ui/lib/store.js'
import type { SiteLesson } from '../protocol.js'
import { CodeCard } from './code-card.js'
import { Grade } from './grade.js'
import { Markdown, splitLead } from './markdown.js'
import { Player } from './player.js'
import { Session } from './session.js'
import { otherTabs } from './storage.js'

const layouts = { both: 'Both', code: 'Code', run: 'Run' }
const layoutTitles: Readonly<Record<string, string>> = {
  both: 'Show the code and the run (Esc)',
  code: 'Fill the window with the code (c)',
  run: 'Fill the window with the run (f)',
  task: 'Show the whole task beside the run',
}
/** A lab's task is long, so it can take the code's place beside the run. */
const labLayouts = { ...layouts, task: 'Task' }

export function LessonPage({ lesson, next, params }: { lesson: SiteLesson; next: SiteLesson | undefined; params: Params }) {
  const session = useMemo(() => new Session(lesson, next, params), [lesson, params])
  const { busy, run, error } = useStore(session.state)
  // A lesson without a page has only what its system declares.
  const header = run?.trace.header
  const [layout, setLayout] = useState('both')
  const [keepsStory, setKeepsStory] = useState(false)
  const fillsWindow = layout === 'code' || layout === 'run'
  const toggle = (name: string) => () => setLayout(layout === name ? 'both' : name)
  useShortcuts({ c: toggle('code'), f: toggle('run') })
  // Unlike a shortcut, Esc also works on the slider and the other fields.
  useLayoutEffect(() => {
    const onKey = ({ key, target, defaultPrevented }: KeyboardEvent): void => {
      if (key === 'Escape' && !defaultPrevented && !(target as Element).closest('dialog')) setLayout('both')
    }
    if (fillsWindow) addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [fillsWindow])
  const showTest = (test: number): void => {
    if (layout === 'code') setLayout('run')
    void session.showTest(test)
  }
  useLayoutEffect(() => {
    void session.open()
    return () => session.stop()
  }, [session])
  useLayoutEffect(() => otherTabs.subscribe(() => session.followOtherTabs()), [session])
  return (
    <>
      <div class="lesson-head" data-fills-window={fillsWindow}>
        <div>
          <h2>{lesson.title === lesson.name ? (header?.title ?? lesson.name) : lesson.title}</h2>
          <Markdown text={splitLead(lesson.question || (header?.question ?? ''))[0]} />
        </div>
        {layout === 'code' && (
          <label class="row tight muted">
            <input type="checkbox" checked={keepsStory} onChange={() => setKeepsStory(!keepsStory)} />
            Show the {lesson.lab ? 'task' : 'story'}
          </label>
        )}
        {lesson.lab && (
          <a href={href('api')} target="_blank" rel="noreferrer">
            What your code can call
          </a>
        )}
        {fillsWindow && <span class="muted small">Esc goes back</span>}
        <fieldset class="segments layouts" aria-label="Layout">
          {Object.entries(lesson.lab ? labLayouts : layouts).map(([name, label]) => (
            <button
              key={name}
              type="button"
              name={name}
              title={layoutTitles[name]}
              aria-pressed={name === layout}
              onClick={() => setLayout(name)}
            >
              {label}
            </button>
          ))}
        </fieldset>
      </div>
      <div class="lesson fill" data-layout={layout} data-hides-story={layout === 'code' && !keepsStory} aria-busy={busy !== undefined}>
        <div class="lesson-text">
          <Story session={session} />
          <CodeCard session={session} />
        </div>
        <Player session={session} isWide={layout === 'run'} />
      </div>
      {lesson.lab && !error && <Grade lab={lesson.lab} session={session} onChoose={showTest} />}
    </>
  )
}

/** "Show the fix" has them, with context. */
const withoutDiffs = (answer: string): string => answer.replace(/^```diff\n.*?^```$/gms, '')

function Story({ session }: { session: Session }) {
  const { question, answer, fixedCode, schedule } = session.lesson
  const story = `${session.lesson.story}\n\n${splitLead(question)[1]}`.trim()
  const { showsAnswer } = session.state.value
  const hasAnswer = Boolean(answer || fixedCode || schedule)
  if (!story && !hasAnswer) return null
  const toggle = hasAnswer && (
    <button type="button" onClick={() => session.showAnswer(!showsAnswer)}>
      {showsAnswer ? 'Hide the answer' : 'Show the answer'}
    </button>
  )
  return (
    <Card title={showsAnswer ? 'Answer' : session.lesson.lab ? 'Task' : 'Story'} class="story" tools={toggle}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <div key={showsAnswer} class="scroll pad" tabIndex={0}>
        <Markdown text={showsAnswer ? withoutDiffs(answer) : story} />
      </div>
      {showsAnswer && <AnswerButtons session={session} />}
    </Card>
  )
}

function AnswerButtons({ session }: { session: Session }) {
  const { code, fixedCode, schedule } = session.lesson
  const [showsFix, setShowsFix] = useState(false)
  const runFix = (): void => {
    setShowsFix(false)
    void session.show('fix')
  }
  if (!schedule && !fixedCode) return null
  return (
    <footer class="row">
      {schedule && (
        <button type="button" onClick={() => session.showBug()}>
          Replay the bug
        </button>
      )}
      {fixedCode && (
        <button type="button" onClick={() => setShowsFix(true)}>
          Show the fix
        </button>
      )}
      {showsFix && (
        <Dialog title="The fix" onClose={() => setShowsFix(false)}>
          <Diff before={code} after={fixedCode ?? ''} />
          <button type="button" class="primary end" onClick={runFix}>
            Run the fixed code
          </button>
        </Dialog>
      )}
    </footer>
  )
}
