# cluster.secret. A manifest cannot draw a random value, but Kubernetes fills in a token, once: that
# of an account without any role, which nothing runs as.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: warren-cluster-secret
  labels: {app.kubernetes.io/name: warren}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: warren-cluster-secret
  labels: {app.kubernetes.io/name: warren}
  annotations: {kubernetes.io/service-account.name: warren-cluster-secret}
