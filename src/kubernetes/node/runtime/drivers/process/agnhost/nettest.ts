/** `agnhost nettest` makes the pods of a Service contact each other, and reports which peers each has reached. */

import { text as readText } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Flags } from './flags.js'
import { getFromApi } from './in-cluster.js'
import { log, notFound, onTerminate, podHostname, reply, serveHttp, urlOf } from './serve.js'

const rounds = 15
const pauseMs = 5_000
const waitMsMax = 300_000

interface EndpointsObject {
  readonly subsets?: readonly {
    readonly addresses?: readonly { readonly ip: string }[]
    readonly ports?: readonly { readonly port: number }[]
  }[]
}

export function nettest(flags: Flags): void {
  const peers = flags.number('peers', 8)
  const namespace = flags.text('namespace', 'default')
  const service = flags.text('service', 'nettest')
  const state = {
    Hostname: podHostname(),
    Sent: {} as Record<string, number>,
    Received: {} as Record<string, number>,
    Errors: [] as string[],
    Log: [] as string[],
    StillContactingPeers: true,
  }
  const note = (text: string) => void (state.Log = [...state.Log, text].slice(-500))
  onTerminate(() => setTimeout(() => process.exit(0), flags.number('delay-shutdown', 0) * 1000))

  serveHttp(flags.number('port', 8080), undefined, async (request, response) => {
    switch (urlOf(request).pathname) {
      case '/quit':
        return process.exit(0)
      case '/read':
        return reply(response, 200, JSON.stringify(state, null, '\t'))
      case '/status': {
        const met = Object.keys(state.Sent).length >= peers && Object.keys(state.Received).length >= peers
        return reply(response, 200, met ? 'pass' : state.StillContactingPeers ? 'running' : 'fail')
      }
      case '/write': {
        try {
          const { Source } = JSON.parse(await readText(request)) as { Source?: string }
          if (Source) state.Received[Source] = (state.Received[Source] ?? 0) + 1
          else state.Errors.push(`${state.Hostname}: Got request with no source`)
        } catch (error) {
          state.Errors.push((error as Error).message)
        }
        return reply(response, 200, `${JSON.stringify({ Hostname: state.Hostname })}\n`)
      }
      default:
        return notFound(response)
    }
  })

  const endpoints = async (): Promise<string[]> => {
    try {
      const { subsets = [] } = JSON.parse(await getFromApi(`/api/v1/namespaces/${namespace}/endpoints/${service}`)) as EndpointsObject
      return subsets.flatMap(({ addresses = [], ports = [] }) =>
        addresses.flatMap(({ ip }) => ports.map(({ port }) => `http://${ip}:${port}`)),
      )
    } catch (error) {
      note(`Unable to read the endpoints for ${namespace}/${service}: ${(error as Error).message}.`)
      return []
    }
  }
  const contact = async (peer: string) => {
    try {
      const response = await fetch(`${peer}/write`, { method: 'POST', body: JSON.stringify({ Dest: peer, Source: state.Hostname }) })
      const { Hostname } = (await response.json()) as { Hostname: string }
      state.Sent[Hostname] = (state.Sent[Hostname] ?? 0) + 1
    } catch (error) {
      note(`Warning: unable to contact the endpoint "${peer}": ${(error as Error).message}`)
    }
  }
  const contactAll = async () => {
    for (const end = performance.now() + waitMsMax; performance.now() < end; await sleep(pauseMs))
      if ((await endpoints()).length >= peers) break
    for (let i = 0; i < rounds; i++, await sleep(pauseMs)) await Promise.all((await endpoints()).map(contact))
    state.StillContactingPeers = false
  }
  contactAll().catch((error: Error) => log(error.message))
}
