# Adds Kafka's protocol for clients inside Kubernetes. List it under `components` in an overlay of
# ../kubernetes or ../kubernetes-tls. docs/install/kubernetes.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: listener.yaml
