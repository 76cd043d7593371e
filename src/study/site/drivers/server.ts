/** Serves a study site on the loopback address, for `troupe study open`. */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { extname } from 'node:path'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import { checkSource } from '../../dashboard/drivers/access.js'
import { assetTypes } from '../../dashboard/drivers/assets.js'
import { manualFile, type Site, siteFile } from '../protocol.js'
import { readAssets } from './files.js'
import { readManual } from './manual.js'

/** A browser keeps edits by origin, so they are found again only on the same port. */
export const usualPort = 7439

export interface SiteServer {
  readonly url: string
  readonly port: number
  close(): void
}

type Reply = readonly [status: number, type: string, body: string]

/** `readSite` runs at each load of the page, so a reload shows a changed file. Without a port, a free one stands in for a taken usual one. */
export async function serveSite(readSite: () => Promise<Site>, port?: number): Promise<SiteServer> {
  const assets = await readAssets()
  async function reply(request: IncomingMessage): Promise<Reply> {
    checkSource(request)
    if (request.method !== 'GET' && request.method !== 'HEAD') return [405, 'text/plain', 'Only GET and HEAD are allowed']
    const name = request.url?.split('?')[0]?.slice(1) || 'index.html'
    if (name === siteFile) return [200, 'application/json', JSON.stringify(await readSite())]
    if (name === manualFile) return [200, 'application/json', JSON.stringify(await readManual())]
    const asset = assets.get(name)
    return asset === undefined ? [404, 'text/plain', 'Not found'] : [200, assetTypes[extname(name)] ?? 'text/plain', asset]
  }
  const server = createServer(async (request, response) => {
    const failure = (error: unknown): Reply => [codeOf(error) === 'Forbidden' ? 403 : 500, 'text/plain', messageOf(error)]
    const [status, type, body] = await reply(request).catch(failure)
    response.writeHead(status, {
      'content-type': `${type}; charset=utf-8`,
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
    })
    response.end(body)
  })
  const listen = async (on: number) => once(server.listen(on, '127.0.0.1'), 'listening')
  await (port === undefined ? listen(usualPort).catch(() => listen(0)) : listen(port)).catch((error) => {
    throw new CodedError('ListenFailed', `Cannot serve the study site: ${messageOf(error)}`)
  })
  const { port: bound } = server.address() as AddressInfo
  return { url: `http://127.0.0.1:${bound}/`, port: bound, close: () => server.close().closeAllConnections() }
}
