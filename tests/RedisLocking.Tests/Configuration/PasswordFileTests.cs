using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Configuration;

namespace RedisLocking.Tests.Configuration;

/// <summary>Verifies that password files are read in UTF-8 and UTF-16, and that a file without a valid password is rejected.</summary>
[Tier.Unit]
public sealed class PasswordFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redis-locking-password-").FullName;

    private string PasswordPath => Path.Combine(_folder, "password");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("", "utf-8")]
    [InlineData("\n", "utf-8")]
    [InlineData("\r\n\r\n", "utf-8")]
    [InlineData("\r\n", "utf-16")]
    public void Line_endings_and_a_byte_order_mark_are_removed_from_a_password_file(string lineEnding, string encoding)
    {
        File.WriteAllText(PasswordPath, " pä,ss=\"word\" " + lineEnding, Encoding.GetEncoding(encoding));

        PasswordFile.Read(PasswordPath).ShouldBe(" pä,ss=\"word\" ");
    }

    [Theory]
    [InlineData(null, "does not exist.")]
    [InlineData("", "is empty; it must contain the password.")]
    [InlineData(" \r\n", "is empty; it must contain the password.")]
    [InlineData("user\nsecret\n", "has multiple lines; it must contain only the password.")]
    public void Invalid_password_file_is_rejected_with_its_path(string? content, string expected)
    {
        if (content is not null)
            File.WriteAllText(PasswordPath, content);

        GetError(PasswordPath).ShouldContain($"PasswordFile cannot be used: the file '{PasswordPath}' {expected}");
    }

    [Fact]
    public void Folder_empty_path_and_large_file_are_rejected_as_a_password_file()
    {
        File.WriteAllText(PasswordPath, new string('x', 100_000));

        GetError(PasswordPath).ShouldContain("is too long for a password");
        GetError(_folder).ShouldContain("is a folder");
        GetError("").ShouldContain("it must be the path of a file, or null");
    }

    [Fact]
    public void PasswordFile_is_read_from_a_configuration_section()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("RedisLocking:PasswordFile", PasswordPath)]).Build();
        using var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddRedisLocks().BuildServiceProvider();

        Should.Throw<OptionsValidationException>(() => services.GetRequiredService<IOptions<RedisLockOptions>>().Value)
            .Message.ShouldContain($"'{PasswordPath}' does not exist");
    }

    private static string GetError(string path) =>
        Should.Throw<ArgumentException>(() => new RedisLockProvider(new RedisLockOptions { ConnectionString = "127.0.0.1:1", PasswordFile = path })).Message;
}
