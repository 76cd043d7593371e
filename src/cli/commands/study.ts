/** `troupe study`: lists the lessons, runs one, or prints its sequence diagram. */
import { setMaxListeners } from 'node:events'
import { nextTurn } from '../../kernel/thread/platform.js'
import type { LessonOptions } from '../../study/run-lesson.js'
import { saveTrace, traceFormatOf } from '../../trace/drivers/save.js'
import { exitCodes } from '../exit-codes.js'
import { print, table } from '../output.js'

export async function list({ json = false }: { readonly json?: boolean }): Promise<number> {
  const { lessons } = await import('../../study/catalog.js')
  print(
    lessons.map(({ name, title, bug, question }) => ({ name, title, bug, question })),
    json,
    (all) =>
      table(
        ['LESSON', 'TITLE', 'BUG'],
        all.map(({ name, title, bug }) => [name, title, bug.name]),
      ),
  )
  return exitCodes.ok
}

export interface StudyRunOptions extends LessonOptions {
  /** A file for the whole trace. */
  readonly trace?: string
  readonly json?: boolean
}

/** Exits with 0 if the lesson's invariant held, and with 1 otherwise. */
export async function run(name: string, { trace, json = false, ...options }: StudyRunOptions): Promise<number> {
  const { lessonOf } = await import('../../study/catalog.js')
  const { runLesson, recordLesson } = await import('../../study/run-lesson.js')
  // An actor's stop signal has many listeners, and here all actors are in one thread.
  setMaxListeners(0)
  const lesson = lessonOf(name)
  if (trace !== undefined) traceFormatOf(trace)
  const environment = { turn: nextTurn }
  const recorded = trace === undefined ? undefined : await recordLesson(lesson, options, environment)
  const result = recorded?.result ?? (await runLesson(lesson, options, environment))
  if (trace !== undefined && recorded) await saveTrace(trace, recorded.file)
  const { title, bug, question, hints, repair } = lesson
  const { fixed = false, seed } = options
  const step = ['troupe step', `--lesson ${name}`, ...(fixed ? ['--fixed'] : []), ...(seed === undefined ? [] : [`--seed ${seed}`])].join(
    ' ',
  )
  print(
    { lesson: name, fixed, ...result, question, step, page: `docs/study/${name}.md` },
    json,
    ({ ok, message, events, virtualMs, hash }) =>
      [
        `${title}, ${fixed ? 'fixed' : `with the bug "${bug.name}": ${bug.about}`}`,
        `verdict: ${ok ? 'passed' : `FAILED\n${message}`}`,
        `         ${events} events in ${(virtualMs / 1000).toFixed(3)} s of virtual time, hash ${hash}`,
        ...(fixed ? [`fix: ${repair}`] : [`question: ${question}`]),
        `debug: ${step}`,
        ...hints.map((hint) => `         step> ${hint}`),
        `read: docs/study/${name}.md`,
      ].join('\n'),
  )
  return result.ok ? exitCodes.ok : exitCodes.failed
}

/** Prints the run as a Mermaid diagram, as on the lesson's page. */
export async function diagram(name: string, options: LessonOptions): Promise<number> {
  const { lessonOf } = await import('../../study/catalog.js')
  const { diagramOf, recordLesson } = await import('../../study/run-lesson.js')
  setMaxListeners(0)
  const lesson = lessonOf(name)
  const { file } = await recordLesson(lesson, options, { turn: nextTurn })
  process.stdout.write(diagramOf(lesson, file))
  return exitCodes.ok
}
