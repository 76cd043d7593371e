/** The types of a cluster's keys and certificates. drivers/pki.ts creates them, and drivers/pki-folders.ts stores them. */

/** All PEM; private keys in PKCS #8. */
export interface Pki {
  readonly caCertificate: string
  readonly caKey: string
  readonly serverCertificate: string
  readonly serverKey: string
  /** CN kubernetes-admin, O system:masters. */
  readonly adminCertificate: string
  readonly adminKey: string
  /** Signs service-account tokens. */
  readonly serviceAccountKey: string
}

/** The PKI after flags have replaced certificates. */
export interface ClusterPki extends Pki {
  /** The CA bundle that verifies client certificates, if it differs from caCertificate. */
  readonly clientCa?: string
}

/** What a client of etcd's API needs. */
export interface EtcdAccess {
  /** URLs, one for each replica. */
  readonly endpoints: readonly string[]
  /** Path of the CA certificate (PEM) that verifies the servers. */
  readonly ca: string
  /** Path of the client certificate (PEM). */
  readonly certificate: string
  /** Path of the client key (PEM). */
  readonly key: string
}

/** All PEM. The etcd API has its own CA, because any of its clients can read and write everything. */
export interface EtcdPki {
  readonly caCertificate: string
  readonly serverCertificate: string
  readonly serverKey: string
  readonly clientCertificate: string
  readonly clientKey: string
}

/** The CA and client certificate with which the API server authenticates to extension servers. All PEM. */
export interface FrontProxyPki {
  readonly caCertificate: string
  readonly certificate: string
  readonly key: string
}

export interface PkiRequest {
  readonly clusterName: string
  /** The API server's subject alternative names. */
  readonly dnsNames: readonly string[]
  readonly ipAddresses: readonly string[]
}
