import { once } from 'node:events'
import { readdirSync, realpathSync } from 'node:fs'
import { readlink } from 'node:fs/promises'
import { Worker } from 'node:worker_threads'
import t from 'tap'

const reader = new URL('../../../../src/kubernetes/node/runtime/drivers/log-reader.js', import.meta.url)

t.test(
  'a thread that is killed as it opens a log leaves no descriptor',
  { skip: process.platform !== 'linux' && 'needs /proc' },
  async (t) => {
    const log = realpathSync(`${t.testdir({ '0.log': 'line\n' })}/0.log`)
    const source = `const { parentPort, workerData } = require('node:worker_threads')
    import('${reader}').then(({ readLogFile }) => {
      readLogFile(workerData, { follow: true, finished: () => false, signal: new AbortController().signal }).next()
      parentPort.postMessage('opening')
      for (;;);
    })`
    const worker = new Worker(source, { eval: true, workerData: log })
    await once(worker, 'message')
    await worker.terminate()
    const open = await Promise.all(readdirSync('/proc/self/fd').map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => '')))
    t.notOk(open.includes(log))
  },
)
