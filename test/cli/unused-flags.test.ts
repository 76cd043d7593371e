/** A flag that has no effect beside the others, and a duration without a unit, are usage errors. */
import type { Command } from 'commander'
import t from 'tap'
import { buildProgram } from '../../src/cli/program/program.js'
import { useEnvironment } from '../support/environment.js'

function silence(command: Command): Command {
  for (const one of command.commands) silence(one)
  return command.configureOutput({ writeErr() {} })
}

/** The error, or undefined if the command's action ran. */
async function errorOf(line: string): Promise<string | undefined> {
  let hasRun = false
  const program = silence(buildProgram(async () => void (hasRun = true)))
  const error = await program.parseAsync(line.split(' '), { from: 'user' }).catch((error: Error) => error)
  return hasRun ? undefined : (error as Error).message
}

t.test('unused flags', async (t) => {
  for (const [line, expected] of [
    ['chaos run p.yaml --nodes 3', '--nodes: it has no effect without --ephemeral'],
    ['chaos run p.yaml --nodes 3 --ephemeral'],
    ['chaos run p.yaml'],
    ['chaos run p.yaml --manifests a.yaml', '--manifests: it has no effect without --ephemeral'],
    ['doctor --no-registry --timeout 1s', '--timeout: it has no effect with --no-registry'],
    ['federation members --name a --kubeconfig k', '--name: it has no effect with --kubeconfig'],
    ['sim --seeds 5 -v --json', '--verbose: it has no effect with --json on several runs'],
    ['sim --seeds 1 -v'],
    ['sim --strategy exhaustive --plan p.yaml', '--plan: it has no effect with --strategy exhaustive'],
    ['store snapshot save f --name a --data-dir d', '--name: it has no effect with --data-dir'],
    ['trace export --seed 1 --duration 1s --lines 5 --format mermaid', '--duration: it has no effect without --name'],
  ])
    t.equal(await errorOf(line), expected && `Cannot use ${expected}. Remove it`, line)
})

t.test('flags that conflict', async (t) => {
  for (const line of [
    'step --scenario race --scenario-file f.mjs',
    'chaos run --dry-run --report r.html',
    'chaos search --dry-run --no-shrink',
    'chaos search --dry-run --delete-data',
    'chaos search --name a --nodes 2',
    'chaos search --name a --no-power-loss',
    'hunt --learn-only --junit j.xml',
    'up --ephemeral --forget all',
  ])
    t.match(await errorOf(line), /^error: option '.*' cannot be used with option/, line)
})

t.test('a name from the environment is no flag', async (t) => {
  useEnvironment(t, { TROUPE_CLUSTER: 'a' })
  t.equal(await errorOf('store defrag --data-dir d'), undefined)
  t.equal(await errorOf('chaos search --nodes 2'), undefined, 'nor does it select a cluster to search')
})

t.test('only a duration of zero needs no unit', async (t) => {
  for (const line of ['chaos run p.yaml --duration 30', 'up --start-timeout 30', 'search --since 30', 'hunt --settle 30'])
    t.match(await errorOf(line), 'It needs a unit. Write 30s for seconds.', line)
  t.equal(await errorOf('stop --grace-period 0'), undefined)
})
