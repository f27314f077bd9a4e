# Every pod needs one, so add a Service before you add a pod.
apiVersion: v1
kind: Service
metadata:
  name: warren-0-kafka
  labels: {app.kubernetes.io/name: warren}
spec:
  type: NodePort
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: warren, statefulset.kubernetes.io/pod-name: warren-0}
  ports:
    - {name: kafka-external, port: 9094, targetPort: kafka-external, nodePort: 30920}
---
apiVersion: v1
kind: Service
metadata:
  name: warren-1-kafka
  labels: {app.kubernetes.io/name: warren}
spec:
  type: NodePort
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: warren, statefulset.kubernetes.io/pod-name: warren-1}
  ports:
    - {name: kafka-external, port: 9094, targetPort: kafka-external, nodePort: 30921}
---
apiVersion: v1
kind: Service
metadata:
  name: warren-2-kafka
  labels: {app.kubernetes.io/name: warren}
spec:
  type: NodePort
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: warren, statefulset.kubernetes.io/pod-name: warren-2}
  ports:
    - {name: kafka-external, port: 9094, targetPort: kafka-external, nodePort: 30922}
