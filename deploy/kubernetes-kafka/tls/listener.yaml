apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: warren
spec:
  template:
    spec:
      containers:
        - name: warren
          env:
            - {name: WARREN_KAFKA_LISTENERS_SSL_DEFAULT, value: "9093"}
          ports:
            - {name: kafka-tls, containerPort: 9093}
---
apiVersion: v1
kind: Service
metadata:
  name: warren
spec:
  ports:
    - {name: kafka-tls, port: 9093, targetPort: kafka-tls, appProtocol: kafka-tls}
---
apiVersion: v1
kind: Service
metadata:
  name: warren-nodes
spec:
  ports:
    - {name: kafka-tls, port: 9093, targetPort: kafka-tls, appProtocol: kafka-tls}
