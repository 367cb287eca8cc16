// Package valuetables has only tests. They play each row of the tables in internal/pve on the simulated Proxmox VE, through the
// verdict and through the checks of the operations. The expected values stand in the tests, and a row without them is an error.
package valuetables
