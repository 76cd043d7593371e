/** CoreDNS's kubernetes plugin. The records are in ../zone.ts. */
import { answerFrom, defaultTtl } from '../zone.js'
import { fallthroughZones, followAlias, normalize, type PluginFactory, parseSeconds, unsupported, zoneOf, zonesOr } from './plugin.js'

export const kubernetes: PluginFactory = (directive, setup) => {
  // The cluster's domain can change between starts, while the stored Corefile stays.
  const zones = [setup.domain, ...zonesOr(directive.args, setup.zones)].filter((zone) => zone !== '')
  const fallthrough = fallthroughZones(directive)
  let ttl = defaultTtl
  for (const line of directive.block ?? [])
    if (line.name === 'ttl') ttl = parseSeconds(line.args[0])
    else if (line.name !== 'fallthrough' && line.name !== 'upstream' && !(line.name === 'pods' && line.args[0] === 'insecure'))
      setup.warn(`kubernetes: ${unsupported(line).message}`, line.origin)

  return async (request, next) => {
    const name = normalize(request.question.name)
    const zone = zoneOf(name, zones)
    if (zone === undefined) return next(request)
    const found = answerFrom({ name: zone, domain: setup.domain, ttl, source: setup.source }, request.question)
    if (found.code === 'NXDOMAIN' && zoneOf(name, fallthrough) !== undefined) return next(request)
    // The Service exists, whatever the response code for its external name.
    return { ...found, answers: (await followAlias(found, request)).answers }
  }
}
