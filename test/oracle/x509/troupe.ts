/** Runs a case through the functions that Troupe's listeners, webhook clients and signers call. */
import { DerError } from '../../../src/base/pki/der.js'
import { checkPoint, verifySignature } from '../../../src/base/pki/drivers/signatures.js'
import { parseSent } from '../../../src/base/pki/drivers/verify.js'
import { type Certificate, certificateOf } from '../../../src/base/pki/parse/certificate.js'
import { type CertificateRequest, certificateRequestIn } from '../../../src/base/pki/parse/certificate-request.js'
import { unlessMalformed } from '../../../src/base/pki/parse/der-reader.js'
import { clientProblem, serverProblem } from '../../../src/base/pki/verify/chain.js'
import { signatureProblem } from '../../../src/base/pki/verify/signature.js'

/** A certificate chain (`sent` and `roots`) to verify or, if `request` is set, a certificate request. All of them are in DER. */
export interface Input {
  readonly sent: readonly Uint8Array[]
  readonly roots: readonly Uint8Array[]
  readonly request?: Uint8Array
  /** The host name that a server's chain must match. It is absent for a client's chain. */
  readonly host?: string
  readonly now: number
}

export interface Outcome {
  /** The fields of the request, or of each sent certificate and then each root. An entry is null if its DER is malformed. */
  readonly parsed: readonly (object | null)[]
  /** The reason why the input was refused. It is absent if the input was accepted. */
  readonly refusal?: string
}

export function troupeOutcome(input: Input): Outcome {
  const ders = input.request ? [input.request] : [...input.sent, ...input.roots]
  const parse = input.request ? certificateRequestIn : certificateOf
  const parsed = ders.map((der) => unlessMalformed(() => fieldsOf(parse(der))) ?? null)
  try {
    return { parsed, refusal: input.request ? requestProblem(input.request) : chainProblem(input) }
  } catch (error) {
    if (error instanceof DerError) return { parsed, refusal: error.message }
    throw error
  }
}

function requestProblem(der: Uint8Array): string | undefined {
  const request = certificateRequestIn(der)
  return signatureProblem(request, request.key, verifySignature)
}

function chainProblem({ sent, roots, host, now }: Input): string | undefined {
  const { leaf, intermediates } = parseSent(sent)
  const verification = {
    roots: roots.flatMap((der) => unlessMalformed(() => certificateOf(der)) ?? []),
    intermediates,
    now,
    verifySignature,
  }
  return host ? serverProblem(leaf, host, verification) : clientProblem(leaf, verification)
}

/** Returns the fields that are compared with Go's. URIs are only counted, because Go does not keep their original text. */
function fieldsOf(parsed: Certificate | CertificateRequest): object {
  checkPoint(parsed.key)
  const { commonName, organizations, uids, dnsNames, emailAddresses, uris } = parsed
  const ipAddresses = parsed.ipAddresses.map((ip) => Buffer.from(ip).toString('hex'))
  const more = 'issuer' in parsed ? { notBefore: parsed.notBefore, notAfter: parsed.notAfter, isAuthority: parsed.isAuthority } : {}
  return { commonName, organizations, uids, dnsNames, emailAddresses, ipAddresses, uriCount: uris.length, ...more }
}
