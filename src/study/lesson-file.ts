/**
 * A lesson is a module whose default export is a system of `troupe/actors`, and optionally a Markdown page beside it. In the page, the
 * sections "Question" and "Answer" are special. The answer can have `diff` blocks that fix the code, and a `schedule` block that shows the bug.
 */
export interface Lesson {
  readonly name: string
  readonly title: string
  /** Markdown, as are `story` and `answer`. Each is empty if the page lacks it. */
  readonly question: string
  readonly story: string
  readonly answer: string
  readonly code: string
  /** The code with the answer's diff applied. */
  readonly fixedCode: string | undefined
  /** Why the diff does not fit, as when a student has already changed those lines. */
  readonly misfit?: string
  /** The steps that lead to the bug. */
  readonly schedule: string | undefined
}

const blocksOf = (language: string): RegExp => new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\`$\\n?`, 'gm')
const normalized = (text: string): string => text.replaceAll('\r\n', '\n')

export function parseLesson(name: string, source: string, page = ''): Lesson {
  const code = normalized(source)
  const [, title = name, body = ''] = /^\s*(?:# (.*)\n?)?([\s\S]*)$/.exec(normalized(page)) ?? []
  const [before = '', ...answers] = body.split(/^## Answer[ \t]*$/im)
  const [story = '', ...questions] = before.split(/^## Question[ \t]*$/im)
  const answer = answers.join('')
  const diffs = [...answer.matchAll(blocksOf('diff'))].flatMap(([, block = '']) => block.split(/^@@.*\n/m)).filter((hunk) => hunk !== '')
  const [, schedule] = blocksOf('schedule').exec(answer) ?? []
  return {
    name,
    title: title.trim(),
    question: questions.join('').trim(),
    story: story.trim(),
    answer: answer.replace(blocksOf('schedule'), '').trim(),
    code,
    ...applyDiff(code, diffs),
    schedule: schedule
      ?.trim()
      .split(/[\s,]+/)
      .join(','),
  }
}

/** The first paragraph of the answer, which states the fix. */
export const repairOf = ({ answer }: Lesson): string => (answer.split('\n\n')[0] ?? '').replaceAll('\n', ' ').replaceAll('`', '')

/** A hunk has no line numbers, so its old lines must occur exactly once. */
function applyDiff(code: string, hunks: readonly string[]): Pick<Lesson, 'fixedCode' | 'misfit'> {
  let fixed = code
  for (const hunk of hunks) {
    const lines = hunk.replace(/\n$/, '').split('\n')
    const without = (sign: string): string => `\n${lines.flatMap((line) => (line.startsWith(sign) ? [] : [`${line.slice(1)}\n`])).join('')}`
    const parts = `\n${fixed}`.split(without('+'))
    if (parts.length !== 2)
      return { fixedCode: undefined, misfit: `the code has these lines ${parts.length - 1} times, expected once:${without('+')}` }
    fixed = parts.join(without('-')).slice(1)
  }
  return { fixedCode: hunks.length > 0 ? fixed : undefined }
}
