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
            # Kustomize puts these before the variables of the base, so they cannot use POD_NAME.
            - name: KAFKA_POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: KAFKA_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: WARREN_KAFKA_ENABLED, value: "true"}
            - {name: WARREN_KAFKA_LISTENERS_TCP_DEFAULT, value: "9092"}
            # A node's own name does not resolve in other namespaces.
            - name: WARREN_KAFKA_ADVERTISED_HOST
              value: $(KAFKA_POD).warren-nodes.$(KAFKA_NAMESPACE).svc
          ports:
            - {name: kafka, containerPort: 9092}
---
apiVersion: v1
kind: Service
metadata:
  name: warren
spec:
  ports:
    - {name: kafka, port: 9092, targetPort: kafka, appProtocol: kafka}
---
apiVersion: v1
kind: Service
metadata:
  name: warren-nodes
spec:
  ports:
    - {name: kafka, port: 9092, targetPort: kafka, appProtocol: kafka}
