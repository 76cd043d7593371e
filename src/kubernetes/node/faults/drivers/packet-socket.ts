/** A packet socket for the IPv4 frames of every link in this network namespace. Node has none, so it calls libc. See packet(7). */
import { getSystemErrorName, promisify } from 'node:util'
import { messageOf } from '../../../../base/errors.js'
import { koffiAdvice } from '../../runtime/drivers/koffi-advice.js'
import type { Packet } from '../packet-queue.js'

export interface PacketSocket {
  /** Returns the frames that have arrived. */
  receive(): Packet[]
  /** Resolves when there may be more. */
  readable(): Promise<unknown>
  /** Drops the frame if its link has gone. */
  send(packet: Packet): void
  indexOf(link: string): number
  /** Makes the kernel split and checksum what it sends through the link, as it does for a plain network card. */
  disableOffload(link: string): void
}

// From Linux's headers. They are the same on x64 and arm64.
const AF_PACKET = 17
const SOCK_RAW = 3
const SOL_PACKET = 263
const PACKET_RX_RING = 5
const PACKET_VERSION = 10
const TPACKET_V2 = 1
const PROT_READ_WRITE = 3
const MAP_SHARED = 1
const MSG_DONTWAIT = 0x40
const POLLIN = 1
const TP_STATUS_USER = 1
const SIOCETHTOOL = 0x8946
const ETHTOOL_STXCSUM = 0x17
/** ETH_P_IP in network byte order. */
const ipProtocol = 0x0008
/** Offsets in a slot of the ring, which starts with a tpacket2_hdr and a sockaddr_ll. */
const slotFields = { length: 4, captured: 8, frame: 12, link: 36 }

/** A ring holds a burst whatever net.core.rmem_max is, which an ordinary user cannot raise. */
const slots = 4096
const slotBytes = 2048
const blockBytes = 65_536
const ringBytes = slots * slotBytes

async function loadLibc() {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch))
    throw new Error(`it runs only on Linux on x64 and arm64, not on ${process.platform} on ${process.arch}`)
  const { default: koffi } = await import('koffi').catch((error: unknown) => {
    throw new Error(`the optional dependency koffi does not load (${koffiAdvice()}): ${messageOf(error).split('\n')[0]}`)
  })
  const libc = koffi.load(null)
  koffi.struct('ifreq', { name: koffi.array('char', 16), data: 'void *', rest: koffi.array('char', 16) })
  const checked = (name: string, result: string, parameters: string[]) => {
    const call = libc.func(name, result, parameters)
    return (...args: unknown[]) => {
      const value = call(...args)
      const isMapFailed = typeof value === 'bigint' && BigInt.asIntN(64, value) === -1n
      if (value === -1 || isMapFailed) throw new Error(`${name} failed with ${getSystemErrorName(-koffi.errno())}`)
      return value
    }
  }
  return {
    view: koffi.view,
    socket: checked('socket', 'int', ['int', 'int', 'int']),
    setsockopt: checked('setsockopt', 'int', ['int', 'int', 'int', 'void *', 'uint']),
    mmap: checked('mmap', 'void *', ['void *', 'size_t', 'int', 'int', 'int', 'long']),
    ioctl: checked('ioctl', 'int', ['int', 'ulong', 'ifreq *']),
    sendto: libc.func('long sendto(int, void *, size_t, int, void *, uint)'),
    nameToIndex: libc.func('uint if_nametoindex(const char *)'),
    poll: promisify(libc.func('int poll(void *, ulong, int)').async) as (fds: Int32Array, count: number, ms: number) => Promise<number>,
  }
}

/** Returns a function that takes the filled slots out of the ring. */
function ringReader(ring: ArrayBuffer): () => Packet[] {
  const bytes = Buffer.from(ring)
  const words = new Int32Array(ring)
  let at = 0
  return () => {
    const packets: Packet[] = []
    for (let i = 0; i < slots && Atomics.load(words, at / 4) & TP_STATUS_USER; i++) {
      const start = at + bytes.readUInt16LE(at + slotFields.frame)
      const length = bytes.readUInt32LE(at + slotFields.length)
      if (length === bytes.readUInt32LE(at + slotFields.captured))
        packets.push({ link: bytes.readInt32LE(at + slotFields.link), frame: new Uint8Array(bytes.subarray(start, start + length)) })
      Atomics.store(words, at / 4, 0)
      at = (at + slotBytes) % ringBytes
    }
    return packets
  }
}

export async function openPacketSocket(): Promise<PacketSocket> {
  const libc = await loadLibc()
  const fd: number = libc.socket(AF_PACKET, SOCK_RAW, ipProtocol)
  libc.setsockopt(fd, SOL_PACKET, PACKET_VERSION, Int32Array.of(TPACKET_V2), 4)
  libc.setsockopt(fd, SOL_PACKET, PACKET_RX_RING, Uint32Array.of(blockBytes, ringBytes / blockBytes, slotBytes, slots), 16)
  const pollFd = Int32Array.of(fd, POLLIN)
  /** A sockaddr_ll. */
  const address = Int32Array.of(AF_PACKET | (ipProtocol << 16), 0, 0, 0, 0)
  return {
    receive: ringReader(libc.view(libc.mmap(null, ringBytes, PROT_READ_WRITE, MAP_SHARED, fd, 0), ringBytes)),
    readable: () => libc.poll(pollFd, 1, -1),
    send({ link, frame }) {
      address[1] = link
      libc.sendto(fd, frame, frame.length, MSG_DONTWAIT, address, address.byteLength)
    },
    indexOf(link) {
      const index: number = libc.nameToIndex(link)
      if (index === 0) throw new Error(`there is no link "${link}"`)
      return index
    },
    // Segmentation offload depends on checksum offload, and ends with it.
    disableOffload: (link) => libc.ioctl(fd, SIOCETHTOOL, { name: link, data: Uint32Array.of(ETHTOOL_STXCSUM, 0), rest: '' }),
  }
}
