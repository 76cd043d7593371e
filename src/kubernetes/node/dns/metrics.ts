/** The DNS server's Prometheus metrics, with the names of CoreDNS's prometheus plugin (plugin/metrics/vars). */
import { exponentialBuckets, type Metrics } from '../../../base/metrics.js'
import { responseCodes } from './message.js'
import type { Exchange } from './sockets.js'

/** The query types that have a label value of their own. All others count as 'other', so that clients cannot create new series. */
const namedTypes: ReadonlySet<string> = new Set(
  'A AAAA ANY AXFR CNAME DNSKEY DS HTTPS IXFR MX NS NSEC NSEC3 PTR RRSIG SOA SRV SVCB TXT'.split(' '),
)
const bytesBuckets = [0, 100, 200, 300, 400, 511, 1023, 2047, 4095, 8291, 16e3, 32e3, 48e3, 64e3]
const secondsBuckets = exponentialBuckets(0.00025, 2, 16)
const labelsOf = (zone: string | undefined) => ({ server: 'dns://:53', view: '', zone: zone === undefined ? 'dropped' : `${zone}.` })

/**
 * Returns a function that records one query and its response. `zone` is the zone of the matching server block, or undefined if none
 * matched.
 */
export function createDnsMetrics(metrics: Metrics): (exchange: Exchange, zone: string | undefined) => void {
  const requests = metrics.counter('coredns_dns_requests_total', 'Queries by zone, protocol and type.')
  const dnssec = metrics.counter('coredns_dns_do_requests_total', 'Queries with the DO bit.')
  const responses = metrics.counter('coredns_dns_responses_total', 'Responses by code.')
  const seconds = metrics.histogram('coredns_dns_request_duration_seconds', 'Time taken to respond.', secondsBuckets)
  const requestBytes = metrics.histogram('coredns_dns_request_size_bytes', 'Size of queries.', bytesBuckets)
  const responseBytes = metrics.histogram('coredns_dns_response_size_bytes', 'Size of responses.', bytesBuckets)
  dnssec.add(0, labelsOf(''))
  return ({ question, refusal, protocol, wantsDnssec, queryBytes, response, elapsedMs }, zone) => {
    const labels = labelsOf(zone)
    const byProtocol = { ...labels, proto: protocol }
    requests.add(1, { ...byProtocol, family: '1', type: question && namedTypes.has(question.type) ? question.type : 'other' })
    if (wantsDnssec) dnssec.add(1, labels)
    // The response code is in the low four bits of the header's fourth byte. BADVERS does not fit there, so `refusal` takes precedence.
    const code = (response[3] ?? 0) & 0xf
    responses.add(1, { ...labels, rcode: refusal ?? responseCodes[code] ?? `RCODE${code}` })
    seconds.observe(elapsedMs / 1000, labels)
    requestBytes.observe(queryBytes, byProtocol)
    responseBytes.observe(response.length, byProtocol)
  }
}
