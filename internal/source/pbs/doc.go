// Package pbs reads the backups of a cluster's guests from Proxmox Backup Server, with a token that can only audit.
//
// The storages of the cluster name the servers, and the user's Tokens say which of them are read. A Client asks one datastore. A Watch
// keeps a Reading for each guest and storage: a few numbers, whatever the number of backups.
//
// Each request lists one guest. A list of the whole namespace would make the server open the manifest of each backup in it, also those
// of deleted guests and of other machines, and can take minutes.
//
// The caller starts Watch.Run, which ends with its context. It reads the storages in parallel, and sends one request at a time to each.
package pbs
