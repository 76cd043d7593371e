/** Creates a cluster's certificate authorities and issues their certificates. All keys are ECDSA P-256. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, randomBytes, X509Certificate } from 'node:crypto'
import { sec1 } from '../../../../base/pki/drivers/client-key.js'
import { issueCertificate } from '../../../../base/pki/drivers/x509.js'
import type { CertificateTemplate } from '../../../../base/pki/x509.js'
import type { EtcdPki, FrontProxyPki, Pki, PkiRequest } from '../pki.js'

const yearMs = 365 * 24 * 3_600_000

/** The subject, usage and alternative names of a certificate. */
export type Profile = Pick<CertificateTemplate, 'subject' | 'usage' | 'dnsNames' | 'ipAddresses'>

/** Both in PEM. */
export interface KeyPair {
  readonly certificate: string
  readonly key: string
}

export const profiles = {
  apiServer: ({ dnsNames, ipAddresses }: PkiRequest): Profile => ({
    subject: { commonName: 'kube-apiserver' },
    usage: 'server',
    dnsNames,
    ipAddresses,
  }),
  admin: { subject: { commonName: 'kubernetes-admin', organizations: ['system:masters'] }, usage: 'client' },
  etcdServer: ({ dnsNames, ipAddresses }: PkiRequest): Profile => ({
    subject: { commonName: 'troupe-etcd' },
    usage: 'server',
    dnsNames,
    ipAddresses,
  }),
  etcdClient: { subject: { commonName: 'troupe-etcd-client' }, usage: 'client' },
  /** Named as kubeadm names it. */
  frontProxy: { subject: { commonName: 'front-proxy-client' }, usage: 'client' },
} as const

const newKey = (): KeyObject => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
const pkcs8 = (key: KeyObject): string => key.export({ type: 'pkcs8', format: 'pem' }).toString()

function certify(issuer: string, signingKey: KeyObject, profile: Profile, key = newKey()): KeyPair {
  const now = Date.now()
  const certificate = issueCertificate({
    ...profile,
    issuer: { commonName: issuer },
    publicKey: createPublicKey(key),
    signingKey,
    issuerPublicKey: createPublicKey(signingKey),
    serialNumber: randomBytes(16),
    // A day back, because a clock that was wrong by a time zone may be corrected later.
    notBefore: new Date(now - 86_400_000),
    notAfter: new Date(now + (profile.usage === 'ca' ? 10 : 5) * yearMs),
  })
  // Java's servers and etcd clients read only PKCS #8.
  const isForKubeconfig = profile.usage === 'client' && profile !== profiles.etcdClient
  return { certificate, key: isForKubeconfig ? sec1(key) : pkcs8(key) }
}

function newAuthority(commonName: string): { ca: Pick<Pki, 'caCertificate' | 'caKey'>; issue: (profile: Profile) => KeyPair } {
  const signingKey = newKey()
  const { certificate, key } = certify(commonName, signingKey, { subject: { commonName }, usage: 'ca' }, signingKey)
  return { ca: { caCertificate: certificate, caKey: key }, issue: (profile) => certify(commonName, signingKey, profile) }
}

/** A new certificate and key from an existing CA. Undefined for a CA that Troupe did not create and cannot sign for. */
export function reissue(ca: X509Certificate, caKey: string, profile: Profile): KeyPair | undefined {
  if (ca.publicKey.asymmetricKeyType !== 'ec') return undefined
  const pair = certify(String(ca.toLegacyObject().subject.CN), createPrivateKey(caKey), profile)
  return new X509Certificate(pair.certificate).checkIssued(ca) ? pair : undefined
}

export function createPki(request: PkiRequest): Pki {
  const { ca, issue } = newAuthority(`troupe-${request.clusterName}-ca`)
  const { certificate: serverCertificate, key: serverKey } = issue(profiles.apiServer(request))
  const { certificate: adminCertificate, key: adminKey } = issue(profiles.admin)
  return { ...ca, serverCertificate, serverKey, adminCertificate, adminKey, serviceAccountKey: pkcs8(newKey()) }
}

export function createEtcdPki(request: PkiRequest): EtcdPki & Pick<Pki, 'caKey'> {
  const { ca, issue } = newAuthority(`troupe-${request.clusterName}-etcd-ca`)
  const { certificate: serverCertificate, key: serverKey } = issue(profiles.etcdServer(request))
  const { certificate: clientCertificate, key: clientKey } = issue(profiles.etcdClient)
  return { ...ca, serverCertificate, serverKey, clientCertificate, clientKey }
}

export function createFrontProxyPki({ clusterName }: Pick<PkiRequest, 'clusterName'>): FrontProxyPki & Pick<Pki, 'caKey'> {
  const { ca, issue } = newAuthority(`troupe-${clusterName}-front-proxy-ca`)
  return { ...ca, ...issue(profiles.frontProxy) }
}
