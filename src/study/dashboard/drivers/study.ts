/** The Study view's back end. Each session simulates in its own worker thread, so the cluster's supervisor is never blocked. */

import { on } from 'node:events'
import { Worker } from 'node:worker_threads'
import { CodedError } from '../../../base/errors.js'
import { pnpFlags } from '../../../base/node-flags.js'
import type { StudyReply } from '../../protocol.js'
import type { StudyApi } from '../protocol/study.js'
import type { Routes } from '../routes/route.js'

const entry = new URL('../../drivers/session-entry.js', import.meta.url)
const sessionsMax = 4

export function studyRoutes(): Routes<StudyApi> {
  let sessions = 0
  return {
    calls: {},
    streams: {
      async *session(_, signal, commands) {
        if (sessions >= sessionsMax)
          throw new CodedError('TooManyRequests', `The Study view is already open in ${sessionsMax} tabs. Close one of them.`)
        const worker = new Worker(entry, {
          name: 'study',
          execArgv: pnpFlags(process),
          env: { ...process.env, NODE_OPTIONS: '' },
          resourceLimits: { maxOldGenerationSizeMb: 1024 },
        })
        // `replies` reports errors until the page leaves. One that comes later must not end the process.
        worker.on('error', () => {})
        sessions++
        try {
          const replies = on(worker, 'message', { signal })
          const reply = async (): Promise<StudyReply> => (await replies.next()).value[0]
          yield reply()
          for await (const command of commands) {
            worker.postMessage(command)
            yield reply()
          }
        } finally {
          sessions--
          await worker.terminate()
        }
      },
    },
  }
}
