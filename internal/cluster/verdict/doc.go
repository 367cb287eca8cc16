// Package verdict says what is wrong with a cluster.State now, and presents that to people.
//
// Of returns the Health, which lists all problems and risks. It takes four steps:
//
//  1. Find the problems that the state shows. Each subject has a function, which ownProblems calls.
//  2. Add the risks: those of package forecast, and those of ownRisks.
//  3. Attach each alert of the pager to its problem. An alert that matches none becomes a problem of its own.
//  4. Put the worst first, and each effect behind its cause.
//
// A new kind of problem needs a cluster.Code with the name of its alert, and a case in the function of its subject.
//
// The views are made from the same findings:
//
//   - A Condition is the state of one guest, node, storage, daemon or link in a few words.
//   - Sections are the parts of `quorate status`, and Tiles are their short form on the status page.
//   - A Story is the body of an alert message.
//
// The package does no I/O and starts no goroutines. Package cluster explains the terms.
package verdict
