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
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            - name: POD_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            # For TLS, write SSL instead of TCP in both names.
            - {name: WARREN_KAFKA_LISTENERS_TCP_EXTERNAL, value: "9094"}
            - name: WARREN_KAFKA_ADVERTISED_LISTENERS_TCP_EXTERNAL
              value: $(HOST_IP):3092$(POD_INDEX)
          ports:
            - {name: kafka-external, containerPort: 9094}
