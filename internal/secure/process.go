package secure

// ExporterID is the user and group ID of the web process of an exporter that root has started. No account has this ID.
// So no other service runs as the same user, which would give it access to the process, and only root can start a
// process with it. It is in a range that systemd lists as unused; its bytes are the letters "quor".
const ExporterID = 0x71756f72
