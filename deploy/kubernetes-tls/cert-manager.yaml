# Makes cert-manager create and renew the two Secrets, from separate private CAs. It is not part of
# kustomization.yaml, because the Secrets may also come from elsewhere.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: warren-self-signed}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: warren-node-ca}
spec:
  isCA: true
  commonName: Warren node CA
  secretName: warren-node-ca
  duration: 175200h
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
  issuerRef: {name: warren-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: warren-node-ca}
spec: {ca: {secretName: warren-node-ca}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: warren-client-ca}
spec:
  isCA: true
  commonName: Warren client CA
  secretName: warren-client-ca
  duration: 175200h
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
  issuerRef: {name: warren-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: warren-client-ca}
spec: {ca: {secretName: warren-client-ca}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: warren-nodes-tls}
spec:
  secretName: warren-nodes-tls
  commonName: warren-nodes
  dnsNames: ["*.warren-nodes"]
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: warren-node-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: warren-server-tls}
spec:
  secretName: warren-server-tls
  commonName: warren
  # The names that clients connect to. Replace "messaging" with your namespace.
  dnsNames: [warren, warren.messaging.svc, warren.messaging.svc.cluster.local, localhost]
  usages: [digital signature, server auth]
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: warren-client-ca}
