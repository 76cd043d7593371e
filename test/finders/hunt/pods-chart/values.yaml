image: widgets:1
bug: none
