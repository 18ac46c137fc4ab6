// Tests the pages in SITE with the browser CHROMIUM.
import { AxeBuilder } from '@axe-core/playwright';
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { chromium } from 'playwright-core';

const { SITE, CHROMIUM } = process.env;
const data = name => new URL(`../../../tests/data/${name}`, import.meta.url).pathname;
let browser;
before(async () => {
  browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--disable-background-networking'] });
});
after(() => browser.close());

// Opens a page. Errors in its scripts, and requests for other files than its own, fail the test.
async function open(address, options = {}) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, ...options });
  page.on('pageerror', error => { throw error; });
  page.on('request', request => assert.match(request.url(), /^(file|data):/));
  await page.goto(`file://${SITE}/${address}`);
  return page;
}
const texts = locator => locator.allInnerTexts();

test('the filter finds names, keys, fields, proposals and errors', async () => {
  const page = await open('index.html');
  const found = async text => {
    await page.getByLabel('Filter').fill(text);
    return texts(page.locator('.groups li:visible > a'));
  };
  assert.equal((await found('')).length, 95);
  assert.deepEqual(await found('56'), ['56AlterPartition', '56KAFKA_STORAGE_ERROR']);
  assert.deepEqual(await found('alter partition r'), ['45AlterPartitionReassignments']);
  assert.deepEqual(await found('kip-1166'), ['1Fetch']);
  assert.deepEqual(await found('nothing at all'), []);
  assert.match(await page.locator('output').innerText(), /^No API/);
  assert.deepEqual(await found('error 6'), await found('6'));
  assert.deepEqual(await found('heartbeat v4'), await found('heartbeat'));
  assert.deepEqual(await found('not leader'), ['6NOT_LEADER_OR_FOLLOWER']);
  assert.deepEqual(await found('isolation session'), ['1Fetch']);
  assert.ok((await found('commit offset')).includes('8OffsetCommit'));
  assert.ok((await found('topic id')).includes('1Fetch'));
  await page.getByRole('link', { name: 'topicId v13+' }).first().click();
  assert.match(page.url(), /html#v13[qr]\..*topicId$/);
  await page.locator('li.on', { hasText: 'TopicId' }).waitFor();
});

test('versions are chosen with and without JavaScript', async () => {
  for (const javaScriptEnabled of [true, false]) {
    const page = await open('Fetch.html', { javaScriptEnabled });
    const shown = () => texts(page.locator('section.v:visible [aria-current]'));
    assert.deepEqual(await shown(), ['18']);
    await page.locator('.bar:visible').getByRole('link', { name: '12', exact: true }).click();
    assert.deepEqual(await shown(), ['12']);
    await page.goto(`file://${SITE}/Fetch.html#v4r.responses.topic`);
    assert.deepEqual(await shown(), ['4']);
    assert.ok(await page.locator(':target').isVisible());
  }
});

test('the changes of a version are named at each width', async () => {
  for (const width of [1280, 768, 360]) {
    const page = await open('Fetch.html#v13', { viewport: { width, height: 740 } });
    const changes = page.locator('.changes div', { hasText: 'v13' });
    assert.match(await changes.innerText(), /^v13\s+Both\s+Topic becomes TopicId\. KIP-516$/);
    assert.match(await page.locator('.since:visible').innerText(), /^Since v12\s+Both Topic becomes TopicId\. KIP-516$/);
    assert.match(await changes.getByRole('link', { name: 'KIP-516' }).getAttribute('href'), /^https:\/\/cwiki.*KIP-516/);
    const hidden = await page.locator('main a:visible').evaluateAll(links => links.filter(link =>
      !link.closest('.bar, .hex') && link.getBoundingClientRect().right > innerWidth).map(link => link.textContent));
    assert.deepEqual(hidden, [], `links outside of a width of ${width}`);
  }
});

test('no page is wider than a phone', async () => {
  const page = await open('index.html', { viewport: { width: 360, height: 740 } });
  for (const name of readdirSync(SITE).filter(name => name.endsWith('.html'))) {
    await page.goto(`file://${SITE}/${name}`);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, name);
  }
});

test('the texts of errors have room on a tablet', async () => {
  const page = await open('errors.html', { viewport: { width: 768, height: 900 } });
  for (const text of await page.locator('#NONE td ~ td').all()) assert.ok((await text.boundingBox()).width > 200);
});

test('bytes and lines mark each other', async () => {
  const page = await open('AlterPartition.html');
  const request = page.locator('#v3q');
  const marked = () => texts(request.locator('.on > a, .hex .on'));
  await request.locator('.tree a', { hasText: 'request_api_key' }).hover();
  assert.deepEqual(await marked(), ['request_api_key', '00 38']);
  await request.locator('.hex p a').first().hover();
  assert.deepEqual(await marked(), ['size', '00 00 00 47']);
  assert.match(await request.locator('.said').innerText(), /^size int32 71\nNumber of bytes/);
  await request.locator('.hex p a').first().focus();
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('ArrowRight');
  assert.deepEqual(await marked(), ['request_api_version', '00 03']);
});

test('each row of the seed pages is there', async () => {
  const tidy = row => row.replace(/^[ |]*(\+-- )?/, '').replace(/ = /, ' ').replace(/\s+/g, ' ').trim();
  for (const [api, version, type] of [['AlterPartition', 3, 'rows'], ['AlterConfigs', 2, 'tree']]) {
    const page = await open(`${api}.html`);
    for (const [side, message] of [['q', `${api}Request`], ['r', `${api}Response`]]) {
      const rows = await page.locator(`#v${version}${side}`).evaluate(msg => {
        const [name, size] = msg.querySelector('h2 small').textContent.split(/, | bytes/);
        const lines = [...msg.querySelectorAll('.tree li:not(.o)')].map(li => {
          const text = what => li.querySelector(`:scope > ${what}`)?.textContent ?? '';
          const name = li.querySelector(':scope > a').firstChild.textContent;
          return `${name} ${text('code')} [0x${text('small')}, ${text('span')}B]`;
        });
        return [`${name} [0x0000, ${size}B]`, ...lines];
      });
      const expected = readFileSync(data(`${message}.${type}`), 'utf8').trimEnd().split('\n');
      assert.deepEqual(rows.map(tidy), expected.map(tidy));
    }
  }
});

test('links lead somewhere', () => {
  const files = readdirSync(SITE).filter(name => name.endsWith('.html'));
  const pages = new Map(files.map(name => [name, readFileSync(`${SITE}/${name}`, 'utf8')]));
  const ids = new Map([...pages].map(([name, text]) => [name, new Set([...text.matchAll(/ id="([^"]+)"/g)].map(m => m[1]))]));
  for (const [name, text] of pages) {
    assert.equal(ids.get(name).size, [...text.matchAll(/ id="/g)].length, `ids of ${name} are unique`);
    for (const [, file, id] of text.matchAll(/<a[^>]* href="([^"#]*)#?([^"]*)"/g)) {
      if (file.startsWith('https://cwiki.apache.org/')) continue;
      assert.ok(ids.has(file || name), `${name} links to ${file}`);
      if (id && file !== 'decode.html') assert.ok(ids.get(file || name).has(id), `${name} links to ${file}#${id}`);
    }
  }
});

test('pasted bytes are decoded', async () => {
  const page = await open('decode.html');
  const title = page.locator('#answer h2').first();
  await page.getByRole('button', { name: 'a request with two records' }).click();
  assert.match(await title.innerText(), /^ProduceRequest/);
  await page.locator('.tree a', { hasText: 'TimeoutMs' }).hover();
  assert.deepEqual(await texts(page.locator('.hex .on')), ['00 00 05 dc']);
  assert.match(await page.locator('.said').innerText(), /^TimeoutMs int32 1500\n.*milliseconds/);
  assert.match(await page.locator('.tree a', { hasText: 'TimeoutMs' }).getAttribute('href'), /^Produce.html#v9q.timeoutMs$/);

  await page.getByRole('button', { name: 'one with a wrong length' }).click();
  assert.match(await page.locator('.fault').innerText(), /^Stopped at byte 0x16, in groupId\s+Length 71 /);

  await page.getByRole('button', { name: 'a response' }).click();
  assert.match(await title.innerText(), /^HeartbeatResponse/);
  await page.getByLabel('This is').selectOption('a request');
  await page.getByRole('button', { name: 'Heartbeat 4' }).click();
  assert.match(await title.innerText(), /^HeartbeatResponse/);

  const text = page.locator('textarea');
  await text.fill('00 0g');
  assert.equal(await page.getByRole('status').first().innerText(), 'Character 5, “g”, is not hex.');
  assert.equal(await text.getAttribute('aria-invalid'), 'true');
});

const HEARTBEAT = '0000002b000c000400000019000762696c6c696e6700087265706f727473000000070b636f6e73756d65722d310000';

test('the decoder shows messages of the reference with values', async () => {
  const page = await open('Fetch.html#v13');
  await page.locator('#v13r').getByRole('link', { name: 'with values' }).click();
  assert.match(await page.locator('#answer h2').innerText(), /^FetchResponse\s+version 13, \d+ bytes$/);
  assert.equal(await page.locator('.fault').count(), 0);
  assert.match(await page.locator('.legend').innerText(), /^frame 4\s+rpc header 4\s+RecordBatch 61\s+Record 49\s+response body \d+\s+tagged_fields \d+$/);
  await page.goBack();
  assert.match(page.url(), /Fetch.html#v13$/);
});

test('several messages are decoded, and missing bytes are counted', async () => {
  const page = await open('decode.html');
  const text = page.locator('textarea');
  await text.fill(HEARTBEAT + HEARTBEAT);
  assert.equal(await page.locator('#answer h2').count(), 2);
  assert.equal(await page.locator('.fault').count(), 0);
  await text.fill(HEARTBEAT.slice(0, 30));
  assert.match(await page.locator('.fault').innerText(), /size says 43 bytes, but only 11 follow: 32 are missing/i);
});

test('texts in bytes and descriptions of fields are shown', async () => {
  const page = await open('decode.html');
  await page.locator('textarea').fill(HEARTBEAT);
  assert.equal(await page.locator('.hex .asc').innerText(), '···+··········bi\nlling··reports··\n···consumer-1··');
  const about = page.getByText('Id of the group.');
  assert.ok(!await about.isVisible());
  await page.getByLabel('explain each field').check();
  assert.ok(await about.isVisible());
  assert.ok(await page.getByText('Number that the client chooses').isVisible());

  const phone = await open('decode.html', { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true });
  await phone.locator('textarea').fill(HEARTBEAT);
  await phone.locator('.tree code', { hasText: 'reports' }).tap();
  assert.ok(await phone.getByText('Id of the group.').first().isVisible());
});

test('captures are decoded', async () => {
  const page = await open('decode.html');
  await page.locator('#file').setInputFiles(data('rebalance.pcap'));
  const rows = page.locator('.capture tbody tr');
  await rows.first().waitFor();
  const all = await rows.count();
  const api = page.getByLabel('API');
  const [group] = (await api.innerText()).match(/SyncGroup \(\d+\)/);
  await api.selectOption(group);
  assert.equal(`SyncGroup (${await rows.count()})`, group);
  await api.selectOption('All APIs');
  await page.getByLabel('Filter').fill('syncgroup payments');
  assert.equal(`SyncGroup (${await rows.count()})`, group);
  await page.getByLabel('Filter').fill('');
  await page.getByLabel('only unexpected errors').check();
  assert.equal(await rows.count(), await rows.locator('.error').count());
  await page.getByLabel('only unexpected errors').uncheck();

  await page.locator('.capture button', { hasText: 'Heartbeat' }).first().click();
  assert.match(await page.locator('#message h2').innerText(), /^HeartbeatRequest/);
  assert.equal(await page.locator('#message .tree li > a').nth(1).innerText(), 'size');
  await page.goBack();
  assert.equal(await page.locator('#message h2').count(), 0);
  assert.equal(await rows.count(), all);
  await page.goBack();
  assert.ok(await page.getByText('From Wireshark').isVisible());
  await page.goForward();
  assert.equal(await rows.count(), all);
});

test('files are decoded as they were saved', async () => {
  const page = await open('decode.html');
  for (const [name, buffer, title] of [
    ['request.txt', Buffer.from(`\ufeff${HEARTBEAT}\r\n`, 'utf16le'), /^HeartbeatRequest/],
    ['rebalance.pcap.gz', gzipSync(readFileSync(data('rebalance.pcap'))), /^Capture/],
    ['0.log', Buffer.concat([readFileSync(data('coordinators.log')), Buffer.alloc(1 << 20)]), /^Records/],
  ]) {
    await page.locator('#file').setInputFiles({ name, buffer, mimeType: 'application/octet-stream' });
    await page.locator('#answer h2', { hasText: title }).waitFor();
    assert.equal(await page.locator('.fault').count(), 0);
  }
});

test('the checker of accessibility finds nothing', async () => {
  for (const colorScheme of ['light', 'dark']) {
    const context = await browser.newContext({ colorScheme });
    const page = await context.newPage();
    const check = async what => {
      const { violations } = await new AxeBuilder({ page }).analyze();
      assert.deepEqual(violations.map(({ id, nodes }) => [id, nodes[0].html]), [], `${what}, ${colorScheme}`);
    };
    for (const name of ['index', 'AlterPartition', 'errors', 'batch', 'decode']) {
      await page.goto(`file://${SITE}/${name}.html`);
      if (name === 'decode') await page.getByRole('button', { name: 'one with a wrong length' }).click();
      await check(name);
    }
    await page.locator('#file').setInputFiles(data('librdkafka.pcap'));
    await page.locator('.capture button').first().click();
    await check('capture');
  }
});
