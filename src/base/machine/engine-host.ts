/** Finds the host of the Docker or Podman engine, when Troupe itself runs in a container. */
import { lookup } from 'node:dns/promises'
import { existsSync } from 'node:fs'
import { dockerHostNames } from '../cluster-names.js'

const rememberMs = 30_000
let known: Promise<string | undefined> | undefined

/** Whether `troupe up --in` made this container. The user's machine is then the engine's host. */
export const isOwnContainer = (): boolean => process.env['TROUPE_CONTAINER'] === '1'

/** The address that the container's hosts file or resolver gives. Undefined outside a container, and if the engine has no such name. */
export function findEngineHost(): Promise<string | undefined> {
  known ??= lookUpEngineHost().finally(() => setTimeout(() => (known = undefined), rememberMs).unref())
  return known
}

async function lookUpEngineHost(): Promise<string | undefined> {
  if (!isOwnContainer() && !existsSync('/.dockerenv') && !existsSync('/run/.containerenv')) return undefined
  for (const name of dockerHostNames) {
    const found = await lookup(name, 4).catch(() => undefined)
    // A container on the host's network may map the name to its loopback, which must stay closed.
    if (found && !/^(127|0)\./.test(found.address)) return found.address
  }
  return undefined
}

/**
 * The engine host's address, if pods must not reach it. An engine in a virtual machine, such as Docker Desktop, leads every port of that
 * address to the user's loopback.
 */
export async function closedEngineHost(): Promise<string | undefined> {
  return process.env['TROUPE_VIRTUAL_ENGINE'] === '1' ? findEngineHost() : undefined
}
