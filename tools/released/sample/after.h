#define breaks_value 2
#define keeps_value 1 /* A comment. */
#define breaks_long_macro(a) \
    ((a) + 2)
typedef struct breaks_field {
    int a;
    int b;
} breaks_field;
int breaks_argument(long a);
int keeps_layout(int a,
                 int b);
int keeps_new_function(void);
