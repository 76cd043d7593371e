/** Shards and resumed hunts reuse the runs without faults, unless the operator has changed. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { hunt, mergeHunts } from '../../../src/library/hunt.js'
import { troupe } from '../../support/troupe.js'
import { base, interpreter, needsPython, operators, widget } from './fixtures.js'

t.setTimeout(600_000)
const source = readFileSync(join(operators, 'widget.py'), 'utf8')
const outcomes = ({ points }) => points.map(({ outcome }) => outcome)

/** Writes an operator whose main.py only imports its code. The digests cover main.py alone, so they do not notice a call of `edit`. */
function operatorIn(t) {
  const dir = t.testdir({ 'main.py': 'import code_of_operator', 'steps.json': JSON.stringify([{ apply: widget }]) })
  const edit = (from = '', to = '') => writeFileSync(join(dir, 'code_of_operator.py'), source.replace(from, to))
  edit()
  const command = [interpreter, '-SB', join(dir, 'main.py')]
  const options = { ...base, command, workload: [{ apply: widget }], faults: ['crash-after'], learning: join(dir, 'learning') }
  return { dir, edit, command, options }
}

t.test('one command learns, the shards reuse that, and their results are merged', { ...needsPython }, async (t) => {
  const { dir, command } = operatorIn(t)
  const env = { TROUPE_STATE_DIR: join(dir, 'home'), TROUPE_HUNT_KEY: 'shared'.repeat(6) }
  const run = (out, ...flags) =>
    troupe(
      [
        ...['hunt', '--manifests', base.manifests, '--workload', join(dir, 'steps.json'), '--faults', 'crash-after', '--jobs', '1'],
        ...['--settle', '160ms', '--recovery', '300ms', '--no-shrink', '--out', join(dir, out), ...flags, '--', ...command, 'half-created'],
      ],
      env,
    )
  t.match(await run('1', '--learn-only'), { code: 0, stdout: /They give 3 points/ })
  t.notOk(existsSync(join(dir, '1/hunt-result.json')))
  // The shards run on another machine.
  env.TROUPE_STATE_DIR = join(dir, 'other-home')
  const first = await run('1', '--shard', '1/2')
  t.match(first.stdout, 'A fresh one agreed with them')
  t.notMatch(first.stderr, 'Run without faults')
  await run('2', '--shard', '2/2')

  const merged = await troupe(['merge', join(dir, '2'), join(dir, '1'), '--out', join(dir, 'all'), '--junit', join(dir, 'all.xml')], env)
  t.match(merged, { code: 6, stdout: /failed \(1 finding in 3 fault points/ })
  t.notMatch(merged.stdout, /other shards|no result of/)
  t.match(readFileSync(join(dir, 'all/finding-1.yaml'), 'utf8'), 'crash-after')
  t.match(readFileSync(join(dir, 'all.xml'), 'utf8'), 'tests="4" failures="2" errors="0"')
  t.match(await run('all', '--resume'), { code: 6, stdout: 'Resumed: 3 points' }, 'a merged result can be resumed')

  writeFileSync(join(dir, 'main.py'), 'import code_of_operator # changed')
  t.match(await run('1', '--shard', '1/2', '--resume'), { code: 2, stderr: 'these have changed since that hunt: operator' })
})

t.test('after a change that no digest shows, hunt learns again and retests the points that had passed', { ...needsPython }, async (t) => {
  const { edit, options } = operatorIn(t)
  const before = await hunt({ ...options, jobs: 2, shard: '1/1' })
  const same = await hunt({ ...options, jobs: 2, shard: '1/1' })
  t.same([mergeHunts([same]).outcome, outcomes(same)], ['passed', outcomes(before)])
  t.match(same.notes.join(), 'A fresh one agreed with them')

  edit('"phase": "Ready"', '"phase": "Done"')
  const changed = await hunt({ ...options, jobs: 2, shard: '1/1', resume: { ...before, points: before.points.slice(1) } })
  t.same([changed.outcome, changed.findings, outcomes(changed)], ['passed', [], ['passed', 'passed', 'passed']])
  t.match(changed.notes.join(), /learned afresh.*status\.phase.*were tested again/)
  t.notMatch(changed.notes.join(), 'Resumed')
})

t.test('hunt also learns again after an additional write, or if a value no longer varies', { ...needsPython }, async (t) => {
  const { edit, options } = operatorIn(t)
  await hunt({ ...options, learnOnly: true })
  const learning = readFileSync(options.learning)
  const notesAfter = async (from, to) => {
    edit(from, to)
    writeFileSync(options.learning, learning)
    return (await hunt({ ...options, shard: '9999/9999' })).notes.join()
  }
  const patch = 'call("PUT", f"{WIDGETS}/{name}/status", {**widget, "status": {"phase": "Ready"}}, tolerate=409)'
  const twice = `widget = ${patch.replace('Ready', 'Pending')}; ${patch}`
  t.match(await notesAfter(patch, twice), /learned afresh.*"update widgets.example.com\/status" in change 1/)
  t.match(await notesAfter('os.urandom(8).hex()', '"always-the-same"'), /learned afresh.*no longer varies.*data\.password/)
})
