import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { readHolder, releaseHolder, startHolder } from '../../../../src/kubernetes/node/runtime/drivers/oci/terminal-holder.js'
import { statusOf } from '../../../../src/kubernetes/node/runtime/drivers/oci/tracer/procfs.js'
import { killTree } from '../../../../src/kubernetes/node/runtime/drivers/processes.js'
import { until } from '../../../support/cluster.js'

const skip = process.platform !== 'linux' && 'needs Linux'

t.test('the holder stays while the engine is paused after reaping the process', { skip }, async (t) => {
  const directory = t.testdir()
  const script = `trap : CHLD; ${startHolder(directory)}; kill -STOP $$; while kill -0 $!; do sleep 0.05; done`
  const engine = spawn('/bin/sh', ['-c', script], { stdio: 'ignore' })
  const exited = once(engine, 'exit')
  const isRunning = () => engine.exitCode === null && engine.signalCode === null
  t.teardown(() => void (isRunning() && killTree(engine.pid)))
  await until('the engine has stopped', () => statusOf(engine.pid, 'State') === 'T')
  const released = releaseHolder(readHolder(directory), spawnSync('true').pid, isRunning)
  t.equal(await Promise.race([released, sleep(200, 'held')]), 'held')
  engine.kill('SIGCONT')
  await released
  t.same(await exited, [0, null], 'the holder ends once the engine continues')
})
