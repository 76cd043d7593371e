/** The credentials that `docker login` saved: in config.json itself, or behind a credential helper. */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { messageOf } from '../../base/errors.js'
import { matchCredentials, scopeOf } from '../credentials.js'
import { asObject, asString, parseJson } from '../json.js'
import type { Environment, RegistryCredential } from '../types.js'
import { errnoOf } from './files.js'
import { homeOf } from './settings.js'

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
  const path = join(env['DOCKER_CONFIG'] || join(homeOf(env), '.docker'), 'config.json')
  let text: string
  try {
    text = await readFile(path, 'utf8')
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
    return { credentials, problem: `the credential helper named in ${path} failed: ${messageOf(error).trim()}` }
  }
}

async function runHelper(program: string, registry: string, env: Environment, signal: AbortSignal): Promise<RegistryCredential[]> {
  const running = promisify(execFile)(program, ['get'], { env, signal, timeout: helperMsMax })
  // A helper may exit without reading; its exit status says what happened.
  running.child.stdin?.on('error', () => {}).end(registry === 'docker.io' ? 'https://index.docker.io/v1/' : registry)
  const answer = asObject(parseJson((await running).stdout))
  const [username, secret] = [asString(answer['Username']), asString(answer['Secret'])]
  if (secret === '') return []
  return [username === '<token>' ? { identityToken: secret } : { username, password: secret }]
}
