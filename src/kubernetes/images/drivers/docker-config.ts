/** The credentials that `docker login` or `podman login` saved: in a file, or behind a credential helper. */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { messageOf } from '../../../base/errors.js'
import { spawnProblem } from '../../../base/machine/host-tools.js'
import { matchCredentials, scopeOf } from '../credentials.js'
import { asObject, asString, parseJson } from '../json.js'
import type { Environment, RegistryCredential } from '../types.js'
import { errnoOf } from './files.js'
import { configHomeOf, dockerHomeOf } from './settings.js'

export interface SavedCredentials {
  readonly credentials: readonly RegistryCredential[]
  /** Reported only if the registry refuses the pull, so that a broken Docker setup does not block public images. */
  readonly problem?: string
}

const helperMsMax = 30_000

export async function savedCredentials(
  registry: string,
  repository: string,
  env: Environment,
  signal: AbortSignal,
): Promise<SavedCredentials> {
  const saved = await Promise.all(credentialFiles(env).map((path) => credentialsIn(path, registry, repository, env, signal)))
  const problem = saved.flatMap((file) => file.problem ?? []).join('; ')
  return { credentials: saved.flatMap((file) => file.credentials), ...(problem && { problem }) }
}

/** Docker's file, then those of containers-auth.json(5), which podman, buildah and skopeo use. */
function credentialFiles(env: Environment): string[] {
  const runtime = env['XDG_RUNTIME_DIR'] ? join(env['XDG_RUNTIME_DIR'], 'containers') : `/run/containers/${process.getuid?.()}`
  const podman = [env['REGISTRY_AUTH_FILE'] || join(runtime, 'auth.json'), join(configHomeOf(env), 'containers/auth.json')]
  return [...new Set([join(dockerHomeOf(env), 'config.json'), ...podman])]
}

async function credentialsIn(
  path: string,
  registry: string,
  repository: string,
  env: Environment,
  signal: AbortSignal,
): Promise<SavedCredentials> {
  let text: string
  try {
    // Unlike readFile(), the decoder drops a byte order mark.
    text = new TextDecoder().decode(await readFile(path))
  } catch (error) {
    return errnoOf(error) === 'ENOENT' ? { credentials: [] } : { credentials: [], problem: messageOf(error) }
  }
  const config = parseJson(text)
  if (config === undefined) return { credentials: [], problem: `${path} is not valid JSON` }
  const credentials = matchCredentials(registry, repository, [text])
  const { credHelpers, credsStore } = asObject(config)
  const helper = asString(Object.entries(asObject(credHelpers)).find(([key]) => scopeOf(key).host === registry)?.[1] ?? credsStore)
  if (helper === '') return { credentials }
  try {
    return { credentials: [...(await runHelper(`docker-credential-${helper}`, registry, env, signal)), ...credentials] }
  } catch (error) {
    if (asString(asObject(error)['stdout']).includes('credentials not found')) return { credentials }
    return {
      credentials,
      problem: `the credential helper named in ${path} failed: ${spawnProblem(`docker-credential-${helper}`, error).trim()}`,
    }
  }
}

async function runHelper(program: string, registry: string, env: Environment, signal: AbortSignal): Promise<RegistryCredential[]> {
  const running = promisify(execFile)(program, ['get'], { env, signal, timeout: helperMsMax })
  // A helper may exit without reading; its exit status says what happened.
  running.child.stdin?.on('error', () => {}).end(registry === 'docker.io' ? 'https://index.docker.io/v1/' : registry)
  const answer = asObject(parseJson((await running).stdout))
  const username = asString(answer['Username'])
  const secret = asString(answer['Secret'])
  if (secret === '') return []
  return [username === '<token>' ? { identityToken: secret } : { username, password: secret }]
}
