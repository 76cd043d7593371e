/** The id ranges of pods with hostUsers: false. Each pod maps its ids 0 to 65535 to a range of the server's that no other such pod has. */
import { randomInt } from 'node:crypto'

export const idsPerPod = 65_536

/** The server's ids that are uid 0 and gid 0 in a pod. */
export interface PodIds {
  readonly uid: number
  readonly gid: number
}

/** systemd's list of uid ranges leaves these unused, and useradd assigns subordinate ids below them. */
const unassigned = { start: 0x7000_0000, ranges: 4094 }

const moreIds =
  'Give your user 65536 more ids for each such pod in /etc/subuid and /etc/subgid (usermod --add-subuids FIRST-LAST --add-subgids ' +
  'FIRST-LAST "$USER"), install newuidmap if it is missing, and restart the cluster; or run it as root'

export const noRangeForPods = `the cluster runs rootless without a range of 65536 subordinate ids. ${moreIds}`

/** The first ids of the ranges that fit into a uid_map or gid_map, highest first. A range cannot span lines, and never has id 0. */
function startsIn(map: string): number[] {
  const lines = [...map.matchAll(/(\d+) +\d+ +(\d+)/g)].map(([, first, count]) => [Number(first), Number(first) + Number(count)] as const)
  const starts: number[] = []
  for (const [first, end] of lines) for (let start = Math.max(first, 1); start + idsPerPod <= end; start += idsPerPod) starts.push(start)
  return starts.sort((a, b) => b - a)
}

/** For a server in a user namespace. The lowest range comes last, because pods without a user namespace use its ids too. */
export function subordinateRanges(uidMap: string, gidMap: string): PodIds[] {
  const uids = startsIn(uidMap)
  const gids = startsIn(gidMap)
  return uids.slice(0, gids.length).map((uid, index) => ({ uid, gid: gids[index] as number }))
}

/** For a server that runs as root. The order starts at a random range, so that two clusters on a machine seldom use the same one. */
export function hostRanges(): PodIds[] {
  const offset = randomInt(unassigned.ranges)
  return Array.from({ length: unassigned.ranges }, (_, index) => {
    const id = unassigned.start + ((offset + index) % unassigned.ranges) * idsPerPod
    return { uid: id, gid: id }
  })
}

export class IdRanges {
  readonly #all: readonly PodIds[]
  readonly #taken = new Set<PodIds>()

  constructor(all: readonly PodIds[]) {
    this.#all = all
  }

  take(): PodIds {
    const ids = this.#all.find((each) => !this.#taken.has(each))
    if (!ids)
      throw new Error(`Cannot apply spec.hostUsers: other pods use every range of 65536 ids (${this.#all.length} in all). ${moreIds}`)
    this.#taken.add(ids)
    return ids
  }

  release(ids: PodIds): void {
    this.#taken.delete(ids)
  }
}

/** The fields of config.json's `linux` section. */
export function idMappings(ids: PodIds | undefined): object {
  const mapping = (hostID: number) => [{ containerID: 0, hostID, size: idsPerPod }]
  return ids ? { uidMappings: mapping(ids.uid), gidMappings: mapping(ids.gid) } : {}
}
