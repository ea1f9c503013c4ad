# Makes the export list of debros.dll from debros.h. So the DLL and the bindings share objects.
1i\
EXPORTS
/^DEBROS_API/{
/(/!N
s/^[^(]*[^a-z0-9_]\(debros_[a-z0-9_]*\)(.*/\1/p
}
