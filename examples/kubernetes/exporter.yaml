# The exporter with only an API token, for one cluster. Set the image and the URLs below.
# docs/reference/kubernetes.md says how to create its Secret, and the objects for the Prometheus Operator.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quorate-exporter
spec:
  # Two pods must not use the state at the same time.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: quorate-exporter}
  template:
    metadata:
      labels: {app.kubernetes.io/name: quorate-exporter}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: exporter
          image: registry.example.com/quorate
          args:
            - serve
            - --pve.url=https://pve1.example.com:8006
            - --pve.url=https://pve2.example.com:8006
            - --pve.url=https://pve3.example.com:8006
            # Delete this flag if the nodes have certificates of a public CA, as with ACME.
            - --pve.ca-file=/secret/ca.pem
            - --pve.token-file=/secret/token
            - --state.dir=/state
            - --web.listen-address=:9921
          ports:
            - {name: http, containerPort: 9921}
          # Neither path depends on the API of Proxmox VE, so an outage of that cluster does not remove the pod from its Service.
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
          livenessProbe:
            httpGet: {path: /-/healthy, port: http}
            timeoutSeconds: 5
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: state, mountPath: /state}
      volumes:
        - name: secret
          secret: {secretName: quorate-exporter, defaultMode: 0440}
        - name: state
          persistentVolumeClaim: {claimName: quorate-exporter}
---
# The exporter remembers lost nodes and the state of guests here. Without that, a restart can fire false alerts.
# Do not use a storage of the cluster that it monitors.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: quorate-exporter
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: quorate-exporter
spec:
  selector: {app.kubernetes.io/name: quorate-exporter}
  ports:
    - {name: http, port: 9921, targetPort: http}
