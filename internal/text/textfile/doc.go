// Package textfile reads the files that people write and save: the cluster file, the notify file, the token file, the web
// configuration, and files with a secret or a key.
//
// It has three steps. Read limits the size. Decode removes the differences between encodings and line ends, and changes nothing
// else, so it can be used for a password. Clean also removes invisible characters.
//
// Decode and Clean never fail, because an odd character in a comment does no harm. Only the parser of a format can recognize
// comments, so each parser calls Cause for the text outside them.
package textfile
