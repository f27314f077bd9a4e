# The nodes' own names: warren-0.warren-nodes and so on. They must resolve before a node is ready,
# for it becomes ready only together with the others.
apiVersion: v1
kind: Service
metadata:
  name: warren-nodes
  labels: {app.kubernetes.io/name: warren}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: warren}
  ports:
    - {name: cluster, port: 25672, targetPort: cluster}
    # Here and not below: a node that does not serve is the one to look at.
    - {name: prometheus, port: 15692, targetPort: prometheus, appProtocol: http}
---
# Where clients connect: any node that serves. Every node reaches every queue.
apiVersion: v1
kind: Service
metadata:
  name: warren
  labels: {app.kubernetes.io/name: warren}
spec:
  type: ClusterIP
  selector: {app.kubernetes.io/name: warren}
  ports:
    - {name: amqp, port: 5672, targetPort: amqp, appProtocol: amqp}
    - {name: http, port: 15672, targetPort: http, appProtocol: http}
