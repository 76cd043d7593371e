/** Runs a command against a new cluster with default options, and reports each actor that ends meanwhile. */
import { spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createCluster } from '../../src/library/index.js'

export async function runOnCluster([program, ...args]: string[], { runtime, directory, killEverySeconds }) {
  await using cluster = await createCluster({ runtime })
  const counts = { kills: 0, crashes: 0 }
  void (async () => {
    for await (const { type, name, reason } of cluster.events) {
      if (type !== 'ended' || cluster.state === 'stopping' || ['normal', 'shutdown'].includes(reason.type)) continue
      counts[reason.type === 'killed' ? 'kills' : 'crashes']++
      console.error(`\n${new Date().toISOString()} actor ${name} ended: ${JSON.stringify(reason)}`)
    }
  })()
  const killOne = async () => {
    const active = (await cluster.actors()).filter(({ state }) => state === 'running')
    await cluster.kill(active[randomInt(active.length)].name)
  }
  const killer = killEverySeconds ? setInterval(() => killOne().catch(console.error), killEverySeconds * 1000) : undefined
  try {
    const env = { ...process.env, KUBECONFIG: cluster.kubeconfigPath }
    const [status] = await once(spawn(program, args, { env, cwd: directory, stdio: ['ignore', 2, 2] }), 'exit')
    return { status, ...counts }
  } finally {
    clearInterval(killer)
  }
}
