import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;

/** The file with a device's store. An interrupted write has cleared some of its bits, and an erase has set some. */
record Flash(Path file) {
    /** These are the sizes in board.h. */
    private static final int SIZE = 8 * 1024, PAGE = 1024, WORD = 4;

    static Flash erased(Path file) throws IOException {
        var bytes = new byte[SIZE];
        Arrays.fill(bytes, (byte) 0xff);
        return new Flash(Files.write(file, bytes));
    }

    void tearWord(int offset, int word, Random random) throws IOException {
        var bytes = Files.readAllBytes(file);
        for (int i = 0; i < WORD; i++) {
            bytes[offset + i] &= (byte) (word >> 8 * i | random.nextInt());
        }
        Files.write(file, bytes);
    }

    void tearPage(int offset, Random random) throws IOException {
        var bytes = Files.readAllBytes(file);
        // An erase that has barely begun leaves most of the page readable.
        int odds = 1 << random.nextInt(9);
        for (int i = 0; i < PAGE; i++) {
            bytes[offset + i] |= (byte) (random.nextInt(odds) == 0 ? random.nextInt() : 0);
        }
        Files.write(file, bytes);
    }
}
