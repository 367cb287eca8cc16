package amtemplate_test

// A Field is a setting of a receiver.
type Field struct {
	Parent string // the key of the mapping that contains it, or ""
	Key    string
	Value  string // one line of YAML
}

// Fields returns the settings, as the manual lists them, that make a receiver use the templates, by its kind, such as "slack_configs". Kinds that are
// missing, such as webhooks, need no change.
func Fields() map[string][]Field {
	title, text := call("title"), call("text")
	markdownTitle, markdownText := call("markdown.title"), call("markdown.text")
	return map[string][]Field{
		"discord_configs": {{Key: "title", Value: markdownTitle}, {Key: "message", Value: markdownText}},
		"email_configs": {
			{Parent: "headers", Key: "Subject", Value: title},
			{Key: "text", Value: call("long.text")},
			{Key: "html", Value: call("html.text")},
		},
		"mattermost_configs": {{Key: "text", Value: call("markdown.message")}},
		"msteams_configs":    {{Key: "title", Value: markdownTitle}, {Key: "summary", Value: title}, {Key: "text", Value: markdownText}},
		"msteamsv2_configs":  {{Key: "title", Value: markdownTitle}, {Key: "text", Value: markdownText}},
		"opsgenie_configs":   {{Key: "message", Value: title}, {Key: "description", Value: call("slack.text")}}, // it shows HTML tags
		"pagerduty_configs":  {{Key: "description", Value: title}, {Parent: "details", Key: "description", Value: text}},
		"pushover_configs":   {{Key: "title", Value: title}, {Key: "message", Value: call("short.text")}},
		"rocketchat_configs": {{Key: "title", Value: title}, {Key: "text", Value: markdownText}},
		"slack_configs": {
			{Key: "title", Value: call("slack.title")},
			{Key: "fallback", Value: call("slack.title")},
			{Key: "text", Value: call("slack.text")},
			{Key: "color", Value: call("color")},
			{Key: "mrkdwn_in", Value: "[pretext]"}, // Slack has no escape for * and _, and an empty list means all fields
		},
		"sns_configs":       {{Key: "message", Value: call("short.message")}},
		"telegram_configs":  {{Key: "message", Value: call("telegram.message")}, {Key: "parse_mode", Value: "HTML"}}, // the Prometheus Operator drops an empty mode
		"victorops_configs": {{Key: "entity_display_name", Value: title}, {Key: "state_message", Value: text}},
		"webex_configs":     {{Key: "message", Value: call("markdown.message")}},
		"wechat_configs":    {{Key: "message", Value: call("short.message")}},
	}
}

func call(name string) string { return `'{{ template "quorate.` + name + `" . }}'` }
