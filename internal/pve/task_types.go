package pve

// A TaskType is the type of a task in the words of Proxmox VE, such as qmstart. Show it to people, and decide by its methods.
type TaskType string

// A TaskEffect is what a task does if it succeeds.
type TaskEffect int

const (
	// UnknownEffect is the effect of a type that this package does not know. Such a task can do anything.
	UnknownEffect TaskEffect = iota
	// Harmless is the effect of tasks that can be interrupted at any time without damage, such as consoles.
	Harmless
	// ChangesNode is work on a node, a storage, Ceph or the cluster, and on no guest.
	ChangesNode
	// ChangesGuest is work on a guest that neither starts nor stops it.
	ChangesGuest
	// Creates makes a guest with a free VMID.
	Creates
	// Destroys removes a guest, and frees its VMID.
	Destroys
	// Starts starts a guest that is off.
	Starts
	// Continues resumes or reboots a guest: the guest runs afterwards, but may have been on before too.
	Continues
	// ShutsDown asks a guest to power off, and waits for that.
	ShutsDown
	// Stops ends a guest at once.
	Stops
	// Hibernates saves the memory of a guest, and ends it.
	Hibernates
	// Reverts rolls a guest back to a snapshot, or restores it from a backup. It leaves the guest off, or starts it without a start task.
	Reverts
	// Migrates moves a guest away from the node of the task.
	Migrates
	// BacksUp saves guests. Only a task for a single guest has a VMID.
	BacksUp
	// StartsOthers makes further tasks that start guests.
	StartsOthers
	// StopsOthers makes further tasks that stop guests.
	StopsOthers
	// MovesOthers makes further tasks that migrate guests.
	MovesOthers
)

// The task types that this program refers to by name.
const (
	TaskStartVM          TaskType = "qmstart"
	TaskStartContainer   TaskType = "vzstart"
	TaskPauseVM          TaskType = "qmpause"
	TaskMigrateVM        TaskType = "qmigrate"
	TaskMigrateContainer TaskType = "vzmigrate"
	TaskBackup           TaskType = "vzdump"
	TaskStartAll         TaskType = "startall" // also at the boot of a node
	TaskStopAll          TaskType = "stopall"  // also at the shutdown of a node
	TaskHAStart          TaskType = "hastart"
	TaskHAStop           TaskType = "hastop"
	TaskHAMigrate        TaskType = "hamigrate"
)

// anyGuest is the subject of a task whose ID can be that of a VM or of a container.
const anyGuest = "guest"

// A taskRow says what a type of task means.
type taskRow struct {
	effect  TaskEffect
	subject string // what the ID of the task names: KindVM, KindContainer, anyGuest, or "" for anything else
}

// taskTypes has the types in the calls of fork_worker in qemu-server, pve-container, pve-manager and pve-storage, and those that
// pve-manager's www/manager6/Utils.js describes.
var taskTypes = map[TaskType]taskRow{
	TaskStartVM:     {Starts, KindVM},
	"qmresume":      {Continues, KindVM},
	"qmreboot":      {Continues, KindVM},
	"qmshutdown":    {ShutsDown, KindVM},
	"qmstop":        {Stops, KindVM},
	"qmsuspend":     {Hibernates, KindVM},
	"qmrollback":    {Reverts, KindVM},
	"qmrestore":     {Reverts, KindVM},
	TaskMigrateVM:   {Migrates, KindVM},
	"qmcreate":      {Creates, KindVM},
	"qmdestroy":     {Destroys, KindVM},
	"qmclone":       {ChangesGuest, KindVM}, // the task has the VMID of the original, not of the clone
	"qmconfig":      {ChangesGuest, KindVM},
	"qmdelsnapshot": {ChangesGuest, KindVM},
	"qmmove":        {ChangesGuest, KindVM},
	TaskPauseVM:     {ChangesGuest, KindVM},
	"qmreset":       {ChangesGuest, KindVM},
	"qmsnapshot":    {ChangesGuest, KindVM},
	"qmtemplate":    {ChangesGuest, KindVM},
	"qmtunnel":      {ChangesGuest, KindVM}, // receives a VM from another cluster

	TaskStartContainer:   {Starts, KindContainer},
	"vzresume":           {Continues, KindContainer},
	"vzreboot":           {Continues, KindContainer},
	"vzshutdown":         {ShutsDown, KindContainer},
	"vzstop":             {Stops, KindContainer},
	"vzsuspend":          {Hibernates, KindContainer},
	"vzrollback":         {Reverts, KindContainer},
	"vzrestore":          {Reverts, KindContainer},
	TaskMigrateContainer: {Migrates, KindContainer},
	"vzcreate":           {Creates, KindContainer},
	"vzdestroy":          {Destroys, KindContainer},
	"vzclone":            {ChangesGuest, KindContainer},
	"vzdelsnapshot":      {ChangesGuest, KindContainer},
	"vzmount":            {ChangesGuest, KindContainer},
	"vzmtunnel":          {ChangesGuest, KindContainer},
	"vzsnapshot":         {ChangesGuest, KindContainer},
	"vztemplate":         {ChangesGuest, KindContainer},
	"vzumount":           {ChangesGuest, KindContainer},
	"move_volume":        {ChangesGuest, KindContainer},
	"pull_file":          {ChangesGuest, KindContainer},
	"push_file":          {ChangesGuest, KindContainer},

	"resize":   {ChangesGuest, anyGuest},
	TaskBackup: {BacksUp, anyGuest},

	TaskHAStart:     {StartsOthers, anyGuest},
	TaskHAStop:      {StopsOthers, anyGuest},
	"hashutdown":    {StopsOthers, anyGuest},
	TaskHAMigrate:   {MovesOthers, anyGuest},
	TaskStartAll:    {StartsOthers, ""},
	TaskStopAll:     {StopsOthers, ""},
	"migrateall":    {MovesOthers, ""},
	"suspendall":    {ChangesGuest, ""},
	"bulk-start":    {StartsOthers, ""},
	"bulk-shutdown": {StopsOthers, ""},
	"bulk-migrate":  {MovesOthers, ""},
	"bulk-suspend":  {ChangesGuest, ""},

	"vncproxy":   {Harmless, anyGuest},
	"spiceproxy": {Harmless, anyGuest},
	"vncshell":   {Harmless, ""},
	"spiceshell": {Harmless, ""},
	"termproxy":  {Harmless, ""},
	"aptupdate":  {Harmless, ""},

	"acmedeactivate":       {ChangesNode, ""},
	"acmenewcert":          {ChangesNode, ""},
	"acmerefresh":          {ChangesNode, ""},
	"acmeregister":         {ChangesNode, ""},
	"acmerenew":            {ChangesNode, ""},
	"acmerevoke":           {ChangesNode, ""},
	"acmeupdate":           {ChangesNode, ""},
	"auth-realm-sync":      {ChangesNode, ""},
	"auth-realm-sync-test": {ChangesNode, ""},
	"cephcreatemds":        {ChangesNode, ""},
	"cephcreatemgr":        {ChangesNode, ""},
	"cephcreatemon":        {ChangesNode, ""},
	"cephcreateosd":        {ChangesNode, ""},
	"cephcreatepool":       {ChangesNode, ""},
	"cephdestroyfs":        {ChangesNode, ""},
	"cephdestroymds":       {ChangesNode, ""},
	"cephdestroymgr":       {ChangesNode, ""},
	"cephdestroymon":       {ChangesNode, ""},
	"cephdestroyosd":       {ChangesNode, ""},
	"cephdestroypool":      {ChangesNode, ""},
	"cephfscreate":         {ChangesNode, ""},
	"cephsetflags":         {ChangesNode, ""},
	"cephsetpool":          {ChangesNode, ""},
	"clustercreate":        {ChangesNode, ""},
	"clusterjoin":          {ChangesNode, ""},
	"dircreate":            {ChangesNode, ""},
	"dirremove":            {ChangesNode, ""},
	"diskinit":             {ChangesNode, ""},
	"download":             {ChangesNode, ""},
	"imgcopy":              {ChangesNode, ""},
	"imgdel":               {ChangesNode, ""},
	"lvmcreate":            {ChangesNode, ""},
	"lvmremove":            {ChangesNode, ""},
	"lvmthincreate":        {ChangesNode, ""},
	"lvmthinremove":        {ChangesNode, ""},
	"ociregistrypull":      {ChangesNode, ""},
	"pbs-download":         {ChangesNode, ""},
	"prunebackups":         {ChangesNode, ""},
	"reloadnetworkall":     {ChangesNode, ""},
	"srvreload":            {ChangesNode, ""},
	"srvrestart":           {ChangesNode, ""},
	"srvstart":             {ChangesNode, ""},
	"srvstop":              {ChangesNode, ""},
	"unknownimgdel":        {ChangesNode, ""},
	"wipedisk":             {ChangesNode, ""},
	"zfscreate":            {ChangesNode, ""},
	"zfsremove":            {ChangesNode, ""},
}

// TaskTypes returns all task types that this package knows, sorted.
func TaskTypes() []string { return sortedWords(taskTypes) }

// Effect returns what a task of this type does.
func (t TaskType) Effect() TaskEffect { return taskTypes[t].effect }

// IsAboutGuest reports whether the ID of a task of this type, if it has one, is a VMID. A number alone does not show that: the ID of
// another task can be the number of an OSD.
func (t TaskType) IsAboutGuest() bool { return taskTypes[t].subject != "" }

// GuestKind returns KindVM or KindContainer if only that kind of guest has such tasks, else "".
func (t TaskType) GuestKind() string {
	if kind := taskTypes[t].subject; kind != anyGuest {
		return kind
	}

	return ""
}

// StartsGuest reports whether the guest runs after a successful task of this type. A start by HA makes a task of such a type too.
func (t TaskType) StartsGuest() bool { return t.Effect() == Starts || t.Effect() == Continues }

// PowersOff reports whether such a task shuts its guest down or stops it, and does nothing else.
func (t TaskType) PowersOff() bool { return t.Effect() == ShutsDown || t.Effect() == Stops }

// StopsGuest reports whether such a task can leave its guest off on its node. See Migrates for a guest that leaves the node.
func (t TaskType) StopsGuest() bool {
	return t.PowersOff() || t.Effect() == Hibernates || t.Effect() == Reverts
}

// MigratesGuest reports whether such a task migrates a VM or a container.
func (t TaskType) MigratesGuest() bool { return t.Effect() == Migrates }

// CanLockGuest reports whether such a task can be the reason for the lock of a guest.
func (t TaskType) CanLockGuest() bool { return t.Effect() != Harmless && t.Effect() != ChangesNode }
