/** Debian's docker-registry on a loopback port. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { readTar } from '../../src/kubernetes/images/drivers/tar.js'
import { parseReference } from '../../src/kubernetes/images/reference.js'
import type { BuiltImage } from './image-builder.js'
import { recipes } from './image-recipes.js'
import { imageArchive, missingPrograms, type TestImage } from './images.js'

export const missingRegistry = missingPrograms({ '/usr/bin/docker-registry': 'docker-registry' })

/** The account of a registry started with `basicAuth`, and its bcrypt hash. */
export const registryAccount = { username: 'puller', password: 'test:password' }
const htpasswd = 'puller:$2b$04$abcdefghijklmnopqrstuufGXHTMKYaadAKs4GKHKkTM.Iy2uVar2\n'

export interface RegistryOptions {
  /** Pushed under their official names, so that `env` makes `nginx:1.27` pull from here. */
  images?: readonly TestImage[]
  basicAuth?: boolean
  /** Where it listens. Test hosts reach it at their bridge's address. */
  address?: string
  /** The `auth` section of the registry's configuration, and the Authorization header for pushes. */
  auth?: { config: object; authorization: string }
}

export async function startRegistry({ images = [], basicAuth = false, address = '127.0.0.1', auth }: RegistryOptions = {}) {
  const dir = mkdtempSync(join(tmpdir(), 'troupe-registry-'))
  const authorization = auth?.authorization ?? `Basic ${btoa(`${registryAccount.username}:${registryAccount.password}`)}`
  const config = {
    version: '0.1',
    log: { accesslog: { disabled: true } },
    storage: { filesystem: { rootdirectory: dir } },
    http: { addr: `${address}:0` },
    auth: basicAuth ? { htpasswd: { realm: 'test', path: join(dir, 'htpasswd') } } : auth?.config,
  }
  writeFileSync(join(dir, 'htpasswd'), htpasswd)
  writeFileSync(join(dir, 'config.yml'), JSON.stringify(config, undefined, 1))
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', 'docker-registry', 'serve', join(dir, 'config.yml')], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const exited = once(child, 'close')
  const host = await new Promise<string>((resolve, reject) => {
    let log = ''
    child.stderr.on('data', (chunk) => {
      log = log.slice(-4096) + chunk
      const address = /listening on ([\d.:]+)"/.exec(log)?.[1]
      if (address) resolve(address)
    })
    exited.then(() => reject(new Error(`docker-registry exited: ${log}`)), reject)
  })
  const url = `http://${host}`
  for (const name of images) {
    const image = await readArchive(await imageArchive(name))
    for (const { repository, tag } of recipes[name].tags.map(parseReference)) await push(url, authorization, `${repository}:${tag}`, image)
  }
  return {
    host,
    url,
    env: { TROUPE_REGISTRY_MIRRORS: `*=${url}` },
    /** `name` is `repository:tag`. */
    push: (name: string, image: BuiltImage) => push(url, authorization, name, image),
    async stop() {
      child.kill('SIGKILL')
      await exited
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

async function readArchive(path: string): Promise<BuiltImage> {
  const files = new Map()
  await readTar(createReadStream(path), async ({ name }, content) => void files.set(name, await buffer(content)))
  const load = (descriptor) => ({ ...descriptor, bytes: files.get(`blobs/${descriptor.digest.replace(':', '/')}`) })
  const root = load(JSON.parse(files.get('index.json')).manifests[0])
  const { layers, config } = JSON.parse(root.bytes)
  return { root, blobs: [...layers, config].map(load) }
}

async function push(url: string, authorization: string, name: string, { root, blobs }: BuiltImage): Promise<void> {
  const [repository, tag] = name.split(':')
  const send = async (method: string, path: string, body?: Buffer, type = 'application/octet-stream') => {
    const response = await fetch(new URL(path, `${url}/v2/${repository}/`), {
      method,
      body,
      headers: { authorization, 'content-type': type },
    })
    const text = await response.text()
    if (!response.ok && method !== 'HEAD') throw new Error(`${method} ${path}: ${response.status} ${text}`)
    return response
  }
  for (const { mediaType, digest, bytes } of blobs) {
    if (mediaType.includes('manifest')) await send('PUT', `manifests/${digest}`, bytes, mediaType)
    else if (!(await send('HEAD', `blobs/${digest}`)).ok)
      await send('PUT', `${(await send('POST', 'blobs/uploads/')).headers.get('location')}&digest=${digest}`, bytes)
  }
  await send('PUT', `manifests/${tag}`, root.bytes, root.mediaType)
}
