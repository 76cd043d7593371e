/** The built-in labs use nothing of the model checker or the grader that a teacher's lab cannot import. */
import { readFileSync } from 'node:fs'
import { posix, resolve } from 'node:path'
import t from 'tap'

const read = (file: string): string => readFileSync(resolve(import.meta.dirname, '../../../src', file), 'utf8')

/** Lists the names that a file imports or re-exports from other files. An import that is not a list of names counts as `*`. */
function importsOf(file: string, source = read(file)): { from: string; name: string }[] {
  return [...source.matchAll(/(?:\{([^{}]*)\} from |\bfrom |\bimport[ (])'(\.[^']*)\.js'/g)].flatMap(([, names = '*', path]) =>
    names
      .split(',')
      .flatMap((name) => name.replace(/\btype /, '').match(/\S+/) ?? [])
      .map((name) => ({ from: posix.join(file, '..', `${path}.ts`), name })),
  )
}

const exportsOf = (entry: string) =>
  importsOf(
    entry,
    read(entry)
      .match(/^export (type )?\{[^}]*\}.*/gm)
      .join('\n'),
  )

/** The names that a teacher's lab can import. The imports of library/labs.ts are used, because it exports every name that it imports. */
const offered = [...importsOf('library/labs.ts').filter(({ name }) => name !== '*'), ...exportsOf('library/actors.ts')]
/** Helpers for plain values, and types that the public ones contain. They give no access to a run. */
const harmless = ['canonical', 'codeOf', 'Names', 'Random', 'Timer']
const allowed = new Set([...offered.map(({ name }) => name), ...harmless])

/** A file in study/labs/ that the public entries do not use counts as part of the lab that imports it, and is checked too. */
const isLabCode = (file: string): boolean => file.startsWith('study/labs/') && !offered.some(({ from }) => from === file)

function violations(sourceOf: typeof read): string[] {
  const files = new Set(['study/labs/catalog.ts'])
  const found = []
  for (const file of files)
    for (const { from, name } of importsOf(file, sourceOf(file))) {
      if (isLabCode(from)) files.add(from)
      else if (!allowed.has(name)) found.push(`${file}: ${name} from ${from}`)
    }
  return found
}

t.same(violations(read), [])

for (const planted of [
  "import type { Model } from '../../user-actors/model/model.js'",
  "import * as all from '../../user-actors/definition.js'",
  "import { checkSignal } from '../../user-actors/definition.js'",
  "import { search } from '../search.js'",
])
  t.not(violations((file) => (file === 'study/labs/raft/network.ts' ? planted : read(file))).length, 0, planted)
