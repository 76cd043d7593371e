/** `troupe study`: lists the lessons, plays one to its verdict, and draws its diagram. */
import { setMaxListeners } from 'node:events'
import { nextTurn } from '../../kernel/thread/platform.js'
import type { LessonOptions } from '../../study/play.js'
import { saveTrace, traceFormatOf } from '../../trace/drivers/save.js'
import { exitCodes } from '../exit-codes.js'
import { print, table } from '../output.js'

export async function list({ json = false }: { readonly json?: boolean }): Promise<number> {
  const { lessons } = await import('../../study/catalogue.js')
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

/** Exit code 0 when what was promised held, 1 when it did not. */
export async function run(name: string, { trace, json = false, ...options }: StudyRunOptions): Promise<number> {
  const { lessonOf } = await import('../../study/catalogue.js')
  const { playLesson, recordLesson } = await import('../../study/play.js')
  // An actor's stop signal has many listeners, and here all actors are in one thread.
  setMaxListeners(0)
  const lesson = lessonOf(name)
  if (trace !== undefined) traceFormatOf(trace)
  const around = { turn: nextTurn }
  const recorded = trace === undefined ? undefined : await recordLesson(lesson, options, around)
  const result = recorded?.result ?? (await playLesson(lesson, options, around))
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

/** Prints the diagram of a lesson's page, of this run, for Mermaid. */
export async function diagram(name: string, options: LessonOptions): Promise<number> {
  const { lessonOf } = await import('../../study/catalogue.js')
  const { diagramOf, recordLesson } = await import('../../study/play.js')
  setMaxListeners(0)
  const lesson = lessonOf(name)
  const { file } = await recordLesson(lesson, options, { turn: nextTurn })
  process.stdout.write(diagramOf(lesson, file))
  return exitCodes.ok
}
