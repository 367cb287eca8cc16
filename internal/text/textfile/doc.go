// Package textfile reads the files that people write and save: the cluster file, the notify file, the token file, the web
// configuration, and files with a secret or a key.
//
// It has three steps. Read limits the size. Decode removes the differences between encodings and line ends, and changes nothing
// else, so it is also right for a password. Clean also removes what people do not see.
//
// Decode and Clean never fail, because an odd character in a comment does no harm. The parser of each format knows what a comment
// is, and calls Cause for the other text.
package textfile
