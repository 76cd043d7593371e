/** The identity of a container's processes, from its security context, the image's USER, and the image's /etc/passwd and /etc/group. */
import { CodedError } from '../../../../../base/errors.js'
import type { ContainerSecurity, ContainerUser } from '../../runtime.js'
import type { Host } from './host.js'
import { type ImageLayers, readImageFile } from './image-files.js'

export const noSubordinateIds =
  'only uid 0 and gid 0 exist in containers, because the cluster runs rootless without a subuid range. ' +
  'Install newuidmap, give your user a range in /etc/subuid and /etc/subgid, and restart the cluster'

const isId = (text = ''): boolean => /^\d+$/.test(text)

/** The rows of /etc/passwd or /etc/group. Both have the name first and the id third. */
function readAccounts(layers: ImageLayers, path: string): string[][] {
  return readImageFile(layers, path)
    .split('\n')
    .map((line) => line.trim().split(':'))
    .filter((row) => isId(row[2]))
}

function idOf(name: string, accounts: readonly string[][], file: string): number {
  const id = isId(name) ? name : accounts.find((row) => row[0] === name)?.[2]
  if (id === undefined) throw new CodedError('CreateContainer', `the image's USER names "${name}", which is not in its ${file}`)
  return Number(id)
}

export function resolveUser(layers: ImageLayers, imageUser: string, security: ContainerSecurity): { user: ContainerUser; home: string } {
  const users = readAccounts(layers, '/etc/passwd')
  const groups = readAccounts(layers, '/etc/group')
  const [userName, groupName] = String(security.runAsUser ?? imageUser).split(':')
  const uid = idOf(userName || '0', users, '/etc/passwd')
  const [name, , , primary, , home] = users.find((row) => row[0] === userName) ?? users.find((row) => Number(row[2]) === uid) ?? []
  const gid = security.runAsGroup ?? idOf(groupName || primary || '0', groups, '/etc/group')
  const memberships =
    name && security.supplementalGroupsPolicy !== 'Strict' ? groups.filter((row) => row[3]?.split(',').includes(name)) : []
  const supplementalGroups = [...new Set([gid, ...memberships.map((row) => Number(row[2])), ...security.supplementalGroups])]
  return { user: { uid, gid, supplementalGroups }, home: home || (uid === 0 ? '/root' : '/') }
}

/** Throws unless the user's ids exist in the container's user namespace. */
export function requireMapped({ uidCount, gidCount }: Host, { uid, supplementalGroups }: ContainerUser, hostUsers: boolean): void {
  const gid = supplementalGroups.find((id) => id >= gidCount)
  if (uid < uidCount && gid === undefined) return
  const [kind, id, count] = uid >= uidCount ? ['uid', uid, uidCount] : ['gid', gid, gidCount]
  const range = hostUsers ? `your range in /etc/sub${kind}` : 'with hostUsers: false, a pod'
  const cause = count === 1 ? noSubordinateIds : `${range} covers ids up to ${count - 1}`
  throw new CodedError('CreateContainerConfig', `cannot run the container with ${kind} ${id}: ${cause}`)
}
