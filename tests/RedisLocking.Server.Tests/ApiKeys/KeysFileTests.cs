using System.Text;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Tests how the API keys file is parsed, validated and reloaded.</summary>
[Tier.Unit]
public sealed class KeysFileTests
{
    private static readonly string ValidJson =
        $$"""{"ApiKeys":[{"Name":"one","Hash":"sha256:{{new string('0', 64)}}","Scopes":["lock"],"Prefixes":["müller:"]}]}""";

    public static TheoryData<string> Encodings => ["utf-8", "utf-16", "utf-16BE", "utf-32"];

    [Theory]
    [MemberData(nameof(Encodings))]
    public void Keys_file_with_a_byte_order_mark_is_read(string encoding) =>
        WriteAndRead(ValidJson, Encoding.GetEncoding(encoding)).Keys.ShouldHaveSingleItem().Prefixes.ShouldBe(["müller:"]);

    [Fact]
    public void Keys_file_in_Windows_1252_is_rejected() =>
        WriteAndRead(ValidJson, Encoding.Latin1).Error.ShouldBe("The file is not UTF-8 at line 1. Save it as UTF-8 instead of ANSI or Windows-1252.");

    [Fact]
    public void Keys_file_allows_comments_trailing_commas_and_any_letter_case() =>
        KeysFile.Parse($$"""
            {
              // The shop's keys
              "apikeys": [ { "NAME": "one", "hash": "sha256:{{new string('0', 64)}}", "scopes": ["lock",], }, ],
            }
            """.ReplaceLineEndings("\r\n")).Keys.ShouldHaveSingleItem().Name.ShouldBe("one");

    [Theory]
    [InlineData("""{"ApiKeys":[{"Prefixes":null}]}""", "ApiKeys:0:Prefixes is null. Specify a list, or remove the setting.")]
    [InlineData("""{"ApiKeys":[{"Scopes":null}]}""", "ApiKeys:0:Scopes is null")]
    [InlineData("""{"ApiKeys":[{"Scopes":[null]}]}""", "ApiKeys:0:Scopes:0 must be a string")]
    [InlineData("""{"ApiKeys":[null]}""", "ApiKeys:0 must have Name, Hash, Scopes, Prefixes")]
    [InlineData("""{"ApiKeys":[] # none""", "The file is not valid JSON at line 1, byte 15.")]
    [InlineData("""{"ApiKeys":null}""", "ApiKeys is null")]
    [InlineData("""{"ApiKeys":[{"Prefix":["order:"]}]}""", "ApiKeys:0:Prefix is unknown. Did you mean Prefixes?")]
    [InlineData("""{"ApiKeys":[{"Prefixes":"order:"}]}""", "ApiKeys:0:Prefixes must be a list")]
    [InlineData("""{"ApiKeys":[{"Prefixes":[["order:"]]}]}""", "ApiKeys:0:Prefixes:0 must be a string")]
    [InlineData("""{"ApiKeys":[{"Name":"a","name":"b"}]}""", "ApiKeys:0:Name")]
    [InlineData("{}", "The file has no ApiKeys")]
    [InlineData("[]", "Top-level JSON element must be an object. Instead, 'Array' was found.")]
    [InlineData("", "The file is not valid JSON at line 1, byte 1.")]
    [InlineData("{\n  \"ApiKeys\": [}", "The file is not valid JSON at line 2, byte 15.")]
    [InlineData("{'ApiKeys': []}", "The file is not valid JSON at line 1, byte 2.")]
    public void Invalid_keys_file_is_rejected_with_a_specific_error(string text, string expected) =>
        KeysFile.Parse(text).Error.ShouldNotBeNull().ShouldContain(expected);

    // For an invalid literal, the parser's message quotes the text that follows it.
    [Fact]
    public void Syntax_error_does_not_quote_the_keys_file() =>
        KeysFile.Parse("""{"ApiKeys":[{"Name":test-secret,"Hash":"sha256:0123"}]}""").Error.ShouldBe("The file is not valid JSON at line 1, byte 22.");

    [Fact]
    public async Task Invalid_keys_file_is_ignored_and_reported_to_administrators()
    {
        var locker = NewApiKey.Create();
        var admin = NewApiKey.Create();
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, CreateKeysJson(locker.Hash, ",\"Prefixes\":[\"order:\"]"));
            await using var service = await TestService.StartAsync(
                "Production",
                [$"Service:ApiKeysFile={file}", "Service:ApiKeys:0:Name=admin", $"Service:ApiKeys:0:Hash={admin.Hash}", "Service:ApiKeys:0:Scopes:0=admin"]);
            var ring = service.Services.GetRequiredService<ApiKeyRing>();
            using var lockClient = service.Http.WithApiKey(locker.Key);
            using var adminClient = service.Http.WithApiKey(admin.Key);

            // Each of these files would remove the restriction of the key by accident, so the previous keys must remain in effect.
            foreach (var prefixes in new[] { ",\"Prefixes\":null", ",\"Prefixes\":[]", ",\"Prefix\":[\"order:\"]" })
            {
                ring.TryReplace(KeysFile.Parse(CreateKeysJson(locker.Hash, prefixes))).ShouldBeFalse(prefixes);

                ((int)(await lockClient.PostAsync($"/v1/locks/order:{Guid.NewGuid()}")).Status).ShouldBe(201);
                ((int)(await lockClient.PostAsync("/v1/locks/payroll")).Status).ShouldBe(403);
                (await adminClient.GetAsync("/v1/service"))["apiKeysMistake"].ShouldContain("Prefix");
                (await lockClient.GetAsync("/v1/service"))["apiKeysMistake"].ShouldBeEmpty();
            }

            // A file that omits the property is valid, and removes the restriction.
            ring.TryReplace(KeysFile.Parse(CreateKeysJson(locker.Hash, ""))).ShouldBeTrue();
            ((int)(await lockClient.PostAsync("/v1/locks/payroll")).Status).ShouldBe(201);
            (await adminClient.GetAsync("/v1/service"))["apiKeysMistake"].ShouldBeEmpty();
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void Empty_prefix_list_in_a_keys_file_is_an_error()
    {
        var file = KeysFile.Parse(CreateKeysJson(NewApiKey.Create().Hash, ",\"Prefixes\":[]"));

        ApiKey.FindErrors(file.Keys).ShouldHaveSingleItem().ShouldContain("To allow all names, omit Prefixes");
    }

    [Theory]
    [InlineData("""["order:*"]""", "Use 'order:' to match all names that start with it")]
    [InlineData("""["order:,cart:"]""", "Specify each prefix as a separate element")]
    public void Suspicious_prefix_produces_a_warning(string prefixes, string expected)
    {
        var file = KeysFile.Parse(CreateKeysJson("sha256:" + new string('0', 64), $",\"Prefixes\":{prefixes}"));

        file.Error.ShouldBeNull();
        ApiKey.FindWarnings(file.Keys).ShouldHaveSingleItem().ShouldContain(expected);
    }

    private static string CreateKeysJson(string hash, string extraProperties) =>
        $$"""{"ApiKeys":[{"Name":"one","Hash":"{{hash}}","Scopes":["lock"]{{extraProperties}}}]}""";

    private static KeysFile WriteAndRead(string text, Encoding encoding)
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, text, encoding);
            return KeysFile.Read(file);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
