/** CoreDNS's hosts plugin. */
import { addressOfReverse, addressRecord, addressResponse, canonicalAddress, pointerResponse } from '../addresses.js'
import { emptyResponse } from '../message.js'
import { isDomainName, normalize, type PluginFactory, parseSeconds, safeFallthrough, zoneOf, zonesOr } from './plugin.js'
import type { Directive } from './syntax.js'

/** The nodes' names, which k3s keeps in the first, are always served. */
const optionalFiles = ['/etc/coredns/NodeHosts', '/etc/hosts']

export const hosts: PluginFactory = (directive, setup) => {
  const [path, ...given] = directive.args
  const zones = zonesOr(given, setup.zones)
  const entries: Directive[] = []
  let ttl = 3_600
  let hasReverse = true
  for (const line of directive.block ?? [])
    if (line.name === 'ttl') ttl = parseSeconds(line.args[0])
    else if (line.name === 'no_reverse') hasReverse = false
    else if (line.name !== 'fallthrough' && line.name !== 'reload') entries.push(line)
  const [file] = path ? setup.files.find(path) : []
  // Examples often name a file that does not exist, because the zones must follow one.
  if (path && !file && entries.length === 0 && !optionalFiles.includes(path))
    setup.warn(`hosts: there is no file "${path}"`, directive.origin)
  for (const [i, line] of (file?.text.split('\n') ?? []).entries()) {
    const [name, ...args] = line.replace(/#.*/, '').trim().split(/\s+/)
    if (file && name) entries.push({ name, args, origin: { configMap: file.configMap, key: file.key, line: i + 1 } })
  }

  const addresses = new Map<string, string[]>()
  const names = new Map<string, string[]>()
  const add = (map: typeof names, key: string, value: string) => map.get(key)?.push(value) ?? map.set(key, [value])
  for (const { name: address, args, origin } of entries) {
    const all = args.map(normalize)
    if (!addressRecord(address) || all.length === 0 || !all.every(isDomainName)) {
      setup.warn(`hosts: "${[address, ...args].join(' ')}" is not an address followed by names`, origin)
      continue
    }
    for (const name of all) add(addresses, name, address)
    for (const name of all) if (hasReverse && !name.startsWith('*.')) add(names, canonicalAddress(address), name)
  }
  const fallthrough = safeFallthrough(directive, zones, setup)

  return (request, next) => {
    const { question } = request
    const name = normalize(question.name)
    if (question.type === 'PTR') {
      const found = names.get(addressOfReverse(name) ?? '')
      return found ? pointerResponse(question, found, ttl) : next(request)
    }
    if (zoneOf(name, zones) === undefined) return next(request)
    const found = addresses.get(name) ?? addresses.get(name.replace(/^[^.]+/, '*'))
    if (found) return addressResponse(question, found, ttl)
    return zoneOf(name, fallthrough) === undefined ? emptyResponse('SERVFAIL') : next(request)
  }
}
