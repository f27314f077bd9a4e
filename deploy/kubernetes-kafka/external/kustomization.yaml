# Adds to ../ a node port for each pod, for clients outside Kubernetes. It needs Kubernetes 1.28, and
# works for up to ten pods. docs/install/kubernetes.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - services.yaml
patches:
  - path: listener.yaml
