/** Serves the Git repositories and Helm repositories of the cases on loopback. */
import { execFileSync, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { git, write } from '../../finders/manifests/gitops-samples.js'
import type { Case, Files, Place } from './tool.js'

export const placeAt = (origin: string, id: string): Place => ({
  id,
  gitUrl: `${origin}/git/${id}.git`,
  chartsUrl: `${origin}/charts/${id}`,
})

export class Hosting {
  readonly #folder: string
  readonly #server = createServer((request, response) => void this.#serve(request, response).catch(() => response.destroy()))

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Resolves with the server's origin. */
  async start(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  stop(): void {
    this.#server.close().closeAllConnections()
  }

  /** The working tree of the case's repository. */
  treeOf({ id }: Place): string {
    return join(this.#folder, 'git', `${id}.git`)
  }

  /** Starts the case afresh, with its charts and an empty repository. */
  publish(subject: Case): void {
    const tree = this.treeOf(subject)
    rmSync(tree, { recursive: true, force: true })
    mkdirSync(tree, { recursive: true })
    git(tree, 'init', '--quiet', '--initial-branch=main')
    git(tree, 'remote', 'add', 'origin', subject.gitUrl)
    this.#publishCharts(subject)
  }

  /** Commits these files in place of the present ones, and returns the commit's hash. */
  commit(subject: Case, files: Files): string {
    const tree = this.treeOf(subject)
    git(tree, 'rm', '-r', '--quiet', '--ignore-unmatch', '.')
    write(tree, files)
    git(tree, 'add', '--all')
    git(tree, 'commit', '--quiet', '--allow-empty', '--message=Change')
    return git(tree, 'rev-parse', 'HEAD').trim()
  }

  #publishCharts({ id, charts = [], chartsUrl }: Case): void {
    const folder = join(this.#folder, 'charts', id)
    const entries = {}
    mkdirSync(folder, { recursive: true })
    for (const files of charts) {
      const metadata = files['Chart.yaml'] as { name: string; version: string }
      const { name, version } = metadata
      const archive = `${name}-${version}.tgz`
      write(join(folder, version, name), files)
      execFileSync('tar', ['-czf', archive, '-C', version, name], { cwd: folder })
      const digest = createHash('sha256').update(readFileSync(join(folder, archive)))
      entries[name] = [...(entries[name] ?? []), { ...metadata, digest: digest.digest('hex'), urls: [`${chartsUrl}/${archive}`] }]
    }
    writeFileSync(join(folder, 'index.yaml'), JSON.stringify({ apiVersion: 'v1', entries }))
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url, 'http://127.0.0.1')
    if (url.pathname.startsWith('/git/')) return this.#serveGit(url, request, response)
    const file = join(this.#folder, url.pathname)
    if (url.pathname.startsWith('/charts/') && existsSync(file)) response.end(readFileSync(file))
    else response.writeHead(404).end()
  }

  /** Git's smart HTTP protocol, through its CGI program. */
  async #serveGit(url: URL, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const env = {
      PATH: process.env['PATH'],
      GIT_PROJECT_ROOT: this.#folder,
      GIT_HTTP_EXPORT_ALL: '1',
      PATH_INFO: url.pathname,
      QUERY_STRING: url.search.slice(1),
      REQUEST_METHOD: request.method,
      CONTENT_TYPE: request.headers['content-type'],
      HTTP_CONTENT_ENCODING: request.headers['content-encoding'],
      GIT_PROTOCOL: request.headers['git-protocol'] as string,
    }
    const backend = spawn('git', ['http-backend'], { env, stdio: ['pipe', 'pipe', 'ignore'] })
    request.pipe(backend.stdin).on('error', () => response.destroy())
    const output = await buffer(backend.stdout)
    const headEnd = output.indexOf('\r\n\r\n')
    const lines = output.subarray(0, headEnd).toString().split('\r\n')
    const { Status = '200', ...headers } = Object.fromEntries(lines.map((line) => line.split(': ')))
    response.writeHead(Number.parseInt(Status, 10), headers).end(output.subarray(headEnd + 4))
  }
}
