/** Temporary image stores, and small HTTP servers to put in front of a registry. */
import { once } from 'node:events'
import { mkdtempSync, readdirSync } from 'node:fs'
import { createServer, type IncomingMessage, type RequestListener, request, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { Test } from 'tap'
import { removeTree } from '../../src/base/machine/user-namespace.js'
import { openImageStore } from '../../src/kubernetes/images/drivers/store.js'
import type { ImageStore } from '../../src/kubernetes/images/types.js'
import { type BuiltImage, ociArchiveOf } from './image-builder.js'

/** A store that can reach only loopback registries. On Linux its path is too long for a Unix socket, as some users' paths are. */
export function temporaryStore(t: Test, variables: Record<string, string> = {}) {
  const home = mkdtempSync(join(process.platform === 'darwin' ? '/tmp' : tmpdir(), 'troupe-images-'))
  const env = {
    HOME: home,
    DOCKER_CONFIG: home,
    PATH: `${home}:${process.env['PATH']}`,
    TROUPE_IMAGE_DIR: join(home, 'store'.repeat(process.platform === 'linux' ? 20 : 1)),
    TROUPE_REGISTRY_MIRRORS: '*=off',
    ...variables,
  }
  const store = openImageStore({ env })
  t.teardown(() => store.close().then(() => removeTree(home)))
  return { store, home, env }
}

export async function importImage(store: ImageStore, image: BuiltImage, ...names: string[]) {
  return (await store.import(Readable.from([await ociArchiveOf(image, names)])))[0]
}

export const filesIn = ({ dir }: ImageStore, ...folders: string[]) => folders.flatMap((folder) => readdirSync(join(dir, folder)))

/** Serves on loopback until the test ends, and returns `host:port`. */
export async function serve(t: Test, handler: RequestListener | Server): Promise<string> {
  const server = typeof handler === 'function' ? createServer(handler) : handler
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

export function forward(to: string, { url = '', method, headers }: IncomingMessage, response: ServerResponse): void {
  request(to + new URL(url, to).pathname, { method, headers }, (answer) =>
    answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers)),
  )
    .on('error', () => response.destroy())
    .end()
}
