/** Runs a script where a hunt would run the operator, without a search. */
import { spawnSync } from 'node:child_process'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { openTestbed } from '../../../src/finders/hunt/drivers/testbed.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'

const hasNamespaces = findTool('ip') && spawnSync('unshare', [process.getuid?.() === 0 ? '-nmu' : '-Urnmu', 'true']).status === 0
export const needsNamespaces = { skip: !hasNamespaces && 'needs Linux namespaces and iproute2', timeout: 200_000 }

/** `run` resolves with the value of an expression in each replica. */
export async function openScripted(t, options, secrets?) {
  const command = [process.execPath, '-e', '']
  const testbed = await openTestbed(resolveSettings({ command, ...options }), createSystemClock(), secrets)
  const { operator, cluster } = testbed
  t.teardown(() =>
    cluster
      .stop()
      .finally(() => operator.stop())
      .finally(() => testbed.network.share()),
  )
  async function run(expression: string) {
    command[2] = `(async () => ${expression})().catch(String).then((value) => console.log(JSON.stringify(value ?? null))); setInterval(() => {}, 1e3)`
    await operator.start({ serve: (_, raw, send) => send(raw), onStart() {}, onExit() {} })
    while (operator.output.length < operator.replicas.length) await new Promise((resolve) => setTimeout(resolve, 20))
    await operator.stop()
    return operator.output.toSorted().map((line) => JSON.parse(line.replace(/^\[\d\] /, '')))
  }
  return { ...testbed, run }
}

/** An expression for what the peer sends, or the code of the error. */
export const dial = (host: string, port: number): string =>
  `await net.connect(${port}, '${host}').toArray().then((chunks) => chunks.join(''), (error) => error.code)`
