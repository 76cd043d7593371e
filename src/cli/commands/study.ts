/** `troupe study`: lists the lessons and labs, and runs or copies one. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { makeDirectory } from '../../base/machine/make-directory.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import { shellOf } from '../../base/shell.js'
import { saveTrace, traceFormatOf } from '../../kernel/trace/drivers/save.js'
import { lessonOf, lessons } from '../../study/catalog.js'
import { readLab } from '../../study/drivers/grading.js'
import { isPath, loadLesson, readLessons, studyFile } from '../../study/drivers/lesson-files.js'
import { labs } from '../../study/labs/catalog.js'
import { repairOf } from '../../study/lesson-file.js'
import { diagramOf, type LessonOptions, runLesson } from '../../study/run-lesson.js'
import { exitCodeByOutcome, exitCodes } from '../exit-codes.js'
import { print, table } from '../output.js'

interface OutputOptions {
  /** A file for the whole trace. */
  readonly trace?: string
  readonly json?: boolean
}

export async function list({ json = false }: OutputOptions): Promise<number> {
  const all = readLessons().map(({ name, title, question }) => ({ name, title, bug: lessonOf(name).bug, question }))
  print(all, json, () =>
    [
      table(
        ['LESSON', 'TITLE', 'BUG'],
        all.map(({ name, title, bug }) => [name, title, bug.name]),
      ),
      table(
        ['LAB', 'TITLE'],
        labs.map(({ name, title }) => [name, title]),
      ),
    ].join('\n\n'),
  )
  return exitCodes.ok
}

type RunOptions = LessonOptions & { readonly fixed?: boolean }

/** The exit code is that of the run's outcome. */
export async function run(name: string, { trace, json = false, fixed = false, ...options }: RunOptions & OutputOptions): Promise<number> {
  const loaded = await loadLesson(name, fixed)
  if (trace !== undefined) traceFormatOf(trace)
  const { result, file } = await runLesson(loaded, options, nextTurn)
  if (trace !== undefined) await saveTrace(trace, file)
  const { title, question } = loaded.lesson
  const { bug } = lessonOf(name)
  const { seed } = options
  const step = [
    'troupe step',
    `--lesson ${name}`,
    ...(fixed ? ['--fixed'] : []),
    ...(seed === undefined ? [] : [`--seed ${shellOf(process).word(seed)}`]),
  ].join(' ')
  print(
    { lesson: name, fixed, ...result, question, step, page: `docs/study/${name}.md` },
    json,
    ({ outcome, message, events, virtualMs, hash }) =>
      [
        `${title}, ${fixed ? 'fixed' : `with the bug "${bug.name}": ${bug.about}`}`,
        `verdict: ${outcome === 'passed' ? outcome : `${outcome.toUpperCase()}\n${message}`}`,
        `         ${events} events in ${(virtualMs / 1000).toFixed(3)} s of virtual time, hash ${hash}`,
        fixed ? `fix: ${repairOf(loaded.lesson)}` : `question: ${question}`,
        `debug: ${step}`,
        `edit: troupe study copy ${name}`,
      ].join('\n'),
  )
  return exitCodeByOutcome[result.outcome]
}

/** Prints the run as a Mermaid diagram. */
export async function diagram(name: string, { fixed, ...options }: RunOptions): Promise<number> {
  process.stdout.write(diagramOf((await runLesson(await loadLesson(name, fixed), options, nextTurn)).file))
  return exitCodes.ok
}

interface Handout {
  readonly name: string
  readonly code: string
  readonly page: string
  readonly isLab: boolean
  /** The subcommand that checks the code. */
  readonly command: string
}

async function handoutOf(name: string): Promise<Handout> {
  if (isPath(name)) {
    const lab = await readLab(name)
    return {
      name: lab.name,
      code: lab.skeleton ?? '',
      page: lab.page ?? '',
      isLab: true,
      command: `grade --lab ${shellOf(process).word(name)}`,
    }
  }
  const isLab = labs.some((lab) => lab.name === name)
  if (!isLab && !lessons.some((lesson) => lesson.name === name))
    throw new CodedError(
      'InvalidOption',
      `Unknown lesson or lab "${name}"; available: ${[...lessons, ...labs].map((one) => one.name).join(', ')}`,
    )
  const read = (type: string): string => readFileSync(studyFile(`${isLab ? 'labs/' : ''}${name}.${type}`), 'utf8')
  return { name, code: read('mjs'), page: read('md'), isLab, command: isLab ? 'grade' : 'check' }
}

/** The page that describes what a lab's code can call. Several labs can share a directory, so it is left out if the name is taken. */
function apiPageFor(name: string, directory: string): { readonly text: string; readonly to: string }[] {
  const text = readFileSync(studyFile('labs/api.md'), 'utf8')
  const to = join(directory, 'api.md')
  if (name !== 'api' && !existsSync(to)) return [{ text, to }]
  process.stderr.write(`${to} was not replaced. The current page of what a lab's code can call is ${studyFile('labs/api.md')}\n`)
  return []
}

/** Copies the code and the page of a lesson or a lab. It never replaces a file. */
export async function copy(source: string, directory = '.', { json = false }: OutputOptions = {}): Promise<number> {
  const { name, code, page, isLab, command } = await handoutOf(source)
  const copies = [
    { text: code, to: join(directory, `${name}.mjs`) },
    { text: page, to: join(directory, `${name}.md`) },
  ]
  const taken = copies.find(({ to }) => existsSync(to))
  if (taken) throw new CodedError('FileUnusable', `Cannot copy "${name}": ${taken.to} already exists. Name another directory.`)
  if (isLab) copies.push(...apiPageFor(name, directory))
  const files = copies.map(({ to }) => to)
  try {
    makeDirectory(directory)
    for (const { text, to } of copies) writeFileSync(to, text, { flag: 'wx' })
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot copy "${name}" to ${directory}: ${messageOf(error)}`, { cause: error })
  }
  print({ files }, json, () => files.join('\n'))
  process.stderr.write(`Edit it, then run: troupe study ${command} ${shellOf(process).word(files[0] ?? '')}\n`)
  return exitCodes.ok
}
