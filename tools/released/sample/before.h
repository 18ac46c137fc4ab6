/* With after.h, this tests the comparison of headers. It has to report each name that begins with "breaks", and no other. */
#define breaks_value 1
#define keeps_value 1
#define breaks_long_macro(a) \
    ((a) + 1)
#ifdef __cplusplus
extern "C" {
#endif
typedef struct breaks_field {
    int a;
} breaks_field;
int breaks_argument(int a);
int breaks_removed(void);
int keeps_layout(int a, int b);
#ifdef __cplusplus
}
#endif
