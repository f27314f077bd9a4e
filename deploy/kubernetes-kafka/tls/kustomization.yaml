# Adds TLS on port 9093 to ../ in an overlay of ../../kubernetes-tls. docs/install/kubernetes.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: listener.yaml
