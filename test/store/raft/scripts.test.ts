/**
 * Runs scripts/*.md, whose syntax is in script.ts. Each script must pass, and must fail with each mutant that it guards against. Every Raft
 * mutant must have such a script.
 *
 *   node dist/test/store/raft/scripts.test.js figure-8     Run only the scripts whose name contains this text
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { loadComponents } from '../../../src/cluster/sim/mutants/load.js'
import { raftMutants } from '../../../src/cluster/sim/mutants/raft.js'
import { parseScript, runScript } from './script.js'

const directory = join(process.cwd(), 'test/store/raft/scripts')
const only = process.argv[2] ?? ''
const names = readdirSync(directory)
  .filter((name) => name.endsWith('.md') && name.includes(only))
  .sort()
const isMutant = (name: string): boolean => Object.hasOwn(raftMutants, name)

t.test('every script passes, and fails with the mutants that it guards against', async (t) => {
  const guarded = new Set<string>()
  for (const name of names) {
    const script = parseScript(readFileSync(join(directory, name), 'utf8'))
    t.equal(runScript(script), undefined, `${name}: ${script.title}`)
    for (const mutant of script.mutants) {
      if (!isMutant(mutant)) {
        t.fail(`${name}: unknown mutant "${mutant}"`)
        continue
      }
      guarded.add(mutant)
      const failure = runScript(script, (await loadComponents([mutant])).createRaftNode)
      t.ok(failure, `${name} fails with ${mutant}`)
      if (only !== '') t.comment(`${mutant}: ${failure}`)
    }
  }
  if (only !== '') return
  t.ok(names.length >= 40, `${names.length} scripts`)
  t.strictSame(
    Object.keys(raftMutants).filter((mutant) => !guarded.has(mutant)),
    [],
    'every mutant has a script',
  )
})
