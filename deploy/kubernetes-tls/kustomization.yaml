# ../kubernetes with TLS between the nodes, AMQPS and HTTPS. docs/install/kubernetes.md
# It needs the Secrets warren-nodes-tls and warren-server-tls, which cert-manager.yaml can create.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../kubernetes
patches:
  - path: service.yaml
  - path: statefulset.yaml
