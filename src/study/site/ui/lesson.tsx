/** A lesson or lab: its story and code on the left, and the run on the right. */
import './lesson.css'
import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { Card, Dialog } from '../../../dashboard/ui/components/basics.js'
import { Diff } from '../../../dashboard/ui/components/diff.js'
import type { Params } from '../../../dashboard/ui/lib/router.js'
import { useStore } from '../../../dashboard/ui/lib/store.js'
import type { SiteLesson } from '../protocol.js'
import { CodeCard } from './code-card.js'
import { Grade } from './grade.js'
import { Markdown, splitLead } from './markdown.js'
import { Player } from './player.js'
import { Session } from './session.js'

const layouts = { both: 'Both', code: 'Code', run: 'Run' }
/** A lab's task is long, so it can take the code's place beside the run. */
const labLayouts = { ...layouts, task: 'Task' }

export function LessonPage({ lesson, next, params }: { lesson: SiteLesson; next: SiteLesson | undefined; params: Params }) {
  const session = useMemo(() => new Session(lesson, next, params), [lesson, params])
  const { busy, run, error } = useStore(session.state)
  // A lesson without a page has only what its system declares.
  const header = run?.trace.header
  const [layout, setLayout] = useState('both')
  useLayoutEffect(() => {
    void session.open()
    return () => session.stop()
  }, [session])
  return (
    <>
      <div class="lesson-head">
        <div>
          <h2>{lesson.title === lesson.name ? (header?.title ?? lesson.name) : lesson.title}</h2>
          <Markdown text={splitLead(lesson.question || (header?.question ?? ''))[0]} />
        </div>
        <fieldset class="segments" aria-label="Layout">
          {Object.entries(lesson.lab ? labLayouts : layouts).map(([name, label]) => (
            <button key={name} type="button" aria-pressed={name === layout} onClick={() => setLayout(name)}>
              {label}
            </button>
          ))}
        </fieldset>
      </div>
      <div class="lesson fill" data-layout={layout} aria-busy={busy !== undefined}>
        <div class="lesson-text">
          <Story session={session} />
          <CodeCard session={session} />
        </div>
        <Player session={session} />
      </div>
      {lesson.lab && !error && <Grade lab={lesson.lab} session={session} />}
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
