// Package setup has the steps that install Quorate on the nodes, for `quorate setup`, `quorate pager install` and
// `quorate provision apply`.
//
// [Access] creates the API user and its token, [Exporter] installs the exporter with its Ceph user and its certificates, and
// [InstallPager] installs the pager. [Undo] and [UndoPager] return the steps that remove them.
package setup
