apiVersion: v1
kind: Service
metadata:
  name: warren
spec:
  ports:
    - {name: amqps, port: 5671, targetPort: amqps, appProtocol: amqps}
    - {name: https, port: 15671, targetPort: https, appProtocol: https}
