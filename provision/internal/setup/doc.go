// Package setup has the steps that install Quorate on the nodes, for `quorate setup`, `quorate pager install` and `quorate provision
// apply`.
//
// [Access] creates the API user and its token, [Exporter] installs the exporter with its Ceph user and its certificates, and [InstallPager]
// installs the pager. [Undo] and [UndoPager] return the steps that remove them.
//
// The "pager" is Prometheus, Alertmanager and Quorate's relay, which run on some of the nodes and send the alerts. "The file" is the
// cluster file, and "this machine" is the one on which the command runs. A function whose name begins with "plan" only reads; the changes
// that it returns do the writing. A change with the action Noop is a note for the user.
package setup
