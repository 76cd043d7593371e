/** The keys and certificates of a cluster; drivers/pki.ts makes them, drivers/pki-folders.ts keeps them. */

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

/** With the certificates that flags replace. */
export interface ClusterPki extends Pki {
  /** The CAs whose client certificates are users, when that is not caCertificate. */
  readonly clientCa?: string
}

/** What a client of etcd's API needs. */
export interface EtcdAccess {
  /** URLs, one for each replica. */
  readonly endpoints: readonly string[]
  /** PEM files: the CA that verifies the servers, and the client's certificate and key. */
  readonly ca: string
  readonly certificate: string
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
  /** Names and addresses the API server is called by. */
  readonly dnsNames: readonly string[]
  readonly ipAddresses: readonly string[]
}
