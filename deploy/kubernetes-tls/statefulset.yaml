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
            # In a running cluster, this takes effect when the rollout has reached all pods.
            - {name: WARREN_CLUSTER_TLS, value: only}
            - {name: WARREN_CLUSTER_TLS_CACERTFILE, value: /etc/warren-tls/nodes/ca.crt}
            - {name: WARREN_CLUSTER_TLS_CERTFILE, value: /etc/warren-tls/nodes/tls.crt}
            - {name: WARREN_CLUSTER_TLS_KEYFILE, value: /etc/warren-tls/nodes/tls.key}
            - {name: WARREN_LISTENERS_SSL_DEFAULT, value: "5671"}
            - {name: WARREN_SSL_OPTIONS_CERTFILE, value: /etc/warren-tls/server/tls.crt}
            - {name: WARREN_SSL_OPTIONS_KEYFILE, value: /etc/warren-tls/server/tls.key}
            - {name: WARREN_MANAGEMENT_TCP_PORT, value: "15672"}
            - {name: WARREN_MANAGEMENT_SSL_PORT, value: "15671"}
            - {name: WARREN_MANAGEMENT_SSL_CERTFILE, value: /etc/warren-tls/server/tls.crt}
            - {name: WARREN_MANAGEMENT_SSL_KEYFILE, value: /etc/warren-tls/server/tls.key}
          ports:
            - {name: amqps, containerPort: 5671}
            - {name: https, containerPort: 15671}
          readinessProbe:
            httpGet: {port: https, scheme: HTTPS}
          # Without subPath, so that renewed certificates appear in a running pod.
          volumeMounts:
            - {name: nodes-tls, mountPath: /etc/warren-tls/nodes, readOnly: true}
            - {name: server-tls, mountPath: /etc/warren-tls/server, readOnly: true}
      volumes:
        - name: nodes-tls
          secret: {secretName: warren-nodes-tls, defaultMode: 0440}
        - name: server-tls
          secret: {secretName: warren-server-tls, defaultMode: 0440}
