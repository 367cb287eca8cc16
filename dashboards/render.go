package dashboards

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

const (
	titlePrefix = "Quorate / "
	tag         = "quorate"
	runbookURL  = "https://github.com/quorate/quorate/blob/main/docs/runbooks/"

	clusterSuffix  = "in"      // name of the hidden variable that adds the cluster's name to a legend
	packageSuffix  = "package" // name of the hidden variable that adds needsPackageText to a title
	zeroWidthSpace = "\u200b"  // stands for an empty text, because a variable needs a value

	// keepContext ends the URL of a link to another page, so that this page opens with the same time range, data source and clusters.
	keepContext = "${__url_time_range}&${datasource:queryparam}&${cluster:queryparam}"
)

// JSON returns the page in the format that Grafana 10 and later import.
func (d Dashboard) JSON() ([]byte, error) {
	//lint:ignore SA1019 Grafana 10 and 11 do not read the successor, dashboardv2.
	b := dashboard.NewDashboardBuilder(titlePrefix+d.Title).
		Uid(d.UID).
		Description(d.Question).
		Tags([]string{tag}).
		Readonly().
		Refresh("30s").
		Time("now-1h", "now").
		Timezone(common.TimeZoneBrowser).
		Tooltip(dashboard.DashboardCursorSyncCrosshair).
		Link(linkToAllPages()).
		Link(linkTo("Runbooks", runbookURL)).
		Variables(d.variables())
	for _, a := range Annotations() {
		a.Expr = d.withJobs(a.Expr)
		b.Annotation(a.render())
	}

	for _, r := range d.Rows {
		row := dashboard.NewRowBuilder(r.heading()).Collapsed(r.Collapsed)
		if r.perCluster {
			row.Repeat("cluster")
		}
		if r.Collapsed { // only a collapsed row contains its panels
			for _, p := range r.Panels {
				row.WithPanel(d.panelWithJobs(p).render())
			}
			b.WithRow(row)
			continue
		}
		b.WithRow(row)
		for _, p := range r.Panels {
			b.WithPanel(d.panelWithJobs(p).render())
		}
	}

	page, err := b.Build()
	if err != nil {
		return nil, fmt.Errorf("dashboard %s: %w", d.UID, err)
	}
	setIDs(page.Panels, d.ids())
	layOut(page.Panels)

	text, err := json.Marshal(page)
	if err != nil {
		return nil, fmt.Errorf("dashboard %s: %w", d.UID, err)
	}
	return formatJSON(text)
}

// heading returns the title of a row with its variables.
func (r Row) heading() string {
	title := r.Title
	if r.perCluster {
		title += ": $cluster"
	}
	if r.onlyOnNodes {
		title += " $" + packageSuffix
	}
	return title
}

// formatJSON sorts the keys and indents. It also undoes the SDK's escaping of < and >, which makes queries hard to read.
func formatJSON(text []byte) ([]byte, error) {
	var tree any
	if err := json.Unmarshal(text, &tree); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err := e.Encode(tree)
	return out.Bytes(), err
}

// dataSource refers to the Prometheus that the user has chosen in the menu "Data source".
func dataSource() common.DataSourceRef {
	return common.DataSourceRef{Type: new("prometheus"), Uid: new("${datasource}")}
}

// adjusted wraps a builder of the SDK, and calls the function adjust on what it builds. Use it to set a field for which the builder has no
// method.
type adjusted[T any] struct {
	builder cog.Builder[T]
	adjust  func(*T)
}

func (a adjusted[T]) Build() (T, error) {
	built, err := a.builder.Build()
	if err == nil {
		a.adjust(&built)
	}
	return built, err
}

// visibleLink removes the SDK's default placement from a link. With that default, Grafana 12 would hide the link in a menu.
func visibleLink(b *dashboard.DashboardLinkBuilder) cog.Builder[dashboard.DashboardLink] {
	return adjusted[dashboard.DashboardLink]{b, func(l *dashboard.DashboardLink) { l.Placement = nil }}
}

// linkTo returns a link. Runbooks open in a new tab.
func linkTo(title, url string) cog.Builder[dashboard.DashboardLink] {
	return visibleLink(dashboard.NewDashboardLinkBuilder(title).
		Type(dashboard.DashboardLinkTypeLink).
		Url(url).
		TargetBlank(strings.HasPrefix(url, runbookURL)))
}

func linkToAllPages() cog.Builder[dashboard.DashboardLink] {
	return visibleLink(dashboard.NewDashboardLinkBuilder("Quorate").
		Type(dashboard.DashboardLinkTypeDashboards).
		Tags([]string{tag}).
		AsDropdown(true).
		KeepTime(true).
		IncludeVars(true))
}

func (a Annotation) render() cog.Builder[dashboard.AnnotationQuery] {
	b := dashboard.NewAnnotationQueryBuilder().
		Name(a.Name).
		Datasource(dataSource()).
		Enable(a.On).
		IconColor(a.Colour).
		Expr(Resolve(a.Expr)).
		Step("15s").
		TitleFormat(a.Title).
		TextFormat(a.Text).
		TagKeys("cluster")
	// With the SDK's default placement, Grafana 12 hides the annotation's switch in a menu.
	return adjusted[dashboard.AnnotationQuery]{b, func(q *dashboard.AnnotationQuery) { q.Placement = nil }}
}

// variables returns the menus for the data source, the jobs and the cluster, the page's own menus, and the hidden variables.
func (d Dashboard) variables() []cog.Builder[dashboard.VariableModel] {
	// If the targets have no label cluster, this menu is empty. Its entry "All" still matches these targets.
	cluster := Variable{Name: "cluster", Label: "Cluster", Query: `label_values(up{job="proxmox"}, cluster)`}
	all := []cog.Builder[dashboard.VariableModel]{
		dashboard.NewDatasourceVariableBuilder("datasource").Label("Data source").Type("prometheus").Current(dashboard.VariableOption{
			// Without a value, Grafana takes the first data source by name.
			Text:  dashboard.StringOrArrayOfString{String: new("default")},
			Value: dashboard.StringOrArrayOfString{String: new("default")},
		}),
	}
	if d.hasJobMenus {
		for _, v := range jobMenus() {
			all = append(all, v.render())
		}
		cluster.Query = `label_values(up{job=~"$main_job"}, cluster)`
	}

	all = append(all, cluster.render())
	for _, v := range d.Variables {
		v.Query = d.withJobs(v.Query)
		all = append(all, v.render())
	}
	return append(all, d.clusterNameVariable(), d.packageVariable())
}

func (v Variable) render() cog.Builder[dashboard.VariableModel] {
	b := queryVariable(v.Name, Resolve(v.Query)).
		Label(v.Label).
		Regex(v.Regex).
		Sort(dashboard.VariableSortNaturalAsc).
		Multi(true).
		IncludeAll(true).
		Current(dashboard.VariableOption{
			Text:  dashboard.StringOrArrayOfString{String: new("All")},
			Value: dashboard.StringOrArrayOfString{String: new("$__all")},
		})
	if !v.onlyListed {
		b.AllValue(".*")
	}
	if v.hidden {
		b.Hide(dashboard.VariableHideHideVariable)
	}
	return b
}

// clusterNameVariable returns the hidden variable that legends end with. Its value is the template {{cluster}} if several clusters are
// shown, and an invisible character if only one is.
func (d Dashboard) clusterNameVariable() cog.Builder[dashboard.VariableModel] {
	clusters := Resolve(d.withJobs(`count(count by (cluster) (up{CLUSTER, job="proxmox"}))`))
	ifSeveral := `label_replace(` + clusters + ` > 1, "in", "{{cluster}}", "", "")`
	ifOne := `label_replace(` + clusters + ` == 1, "in", "` + zeroWidthSpace + `", "", "")`
	return queryVariable(clusterSuffix, `query_result(`+ifSeveral+` or `+ifOne+`)`).
		Regex(`/in="([^"]*)"/`).
		Hide(dashboard.VariableHideHideVariable)
}

// packageVariable returns the hidden variable that ends the title of a row whose data only an exporter on a node has. Its value says
// that if a chosen cluster is read with only a token, and is invisible otherwise.
func (d Dashboard) packageVariable() cog.Builder[dashboard.VariableModel] {
	found := Resolve(d.withJobs(`group(` + tokenOnly + `)`))
	ifTokenOnly := `label_replace(` + found + `, "text", "(` + needsPackageText + `)", "", "")`
	otherwise := `label_replace(absent(` + found + `), "text", "` + zeroWidthSpace + `", "", "")`
	return queryVariable(packageSuffix, `query_result(`+ifTokenOnly+` or `+otherwise+`)`).
		Regex(`/text="([^"]*)"/`).
		Hide(dashboard.VariableHideHideVariable)
}

func queryVariable(name, query string) *dashboard.QueryVariableBuilder {
	return dashboard.NewQueryVariableBuilder(name).
		Datasource(dataSource()).
		Query(dashboard.StringOrMap{String: &query}).
		Definition(query).
		Refresh(dashboard.VariableRefreshOnTimeRangeChanged)
}
