namespace RedisLocking.Configuration;

/// <summary>Reads a password from a file. Error messages never include the content of the file.</summary>
internal static class PasswordFile
{
    // This limit is far above the length of access tokens, which have a few thousand characters.
    private const int MaxLength = 32 * 1024;

    /// <summary>Reads the file's only line. The path is opened on each call, because Kubernetes updates a file by replacing a link.</summary>
    /// <exception cref="FormatException">
    /// The file doesn't contain a valid password. The message completes a sentence that starts with the name of the option.
    /// </exception>
    public static string Read(string path)
    {
        if (string.IsNullOrWhiteSpace(path))
            throw new FormatException("it is empty; it must be the path of a file, or null.");

        var text = ReadText(path);
        if (text.Length > MaxLength)
            throw new FormatException($"the file '{path}' is too long for a password.");
        var password = text.TrimEnd('\r', '\n');
        if (string.IsNullOrWhiteSpace(password))
            throw new FormatException($"the file '{path}' is empty; it must contain the password.");
        if (password.AsSpan().ContainsAny('\r', '\n'))
            throw new FormatException($"the file '{path}' has multiple lines; it must contain only the password.");
        return password;
    }

    /// <summary>Returns the message of the exception that <see cref="Read"/> would throw, or null if the file contains a password.</summary>
    public static string? Validate(string path)
    {
        try
        {
            _ = Read(path); // Throws if the file is invalid.
            return null;
        }
        catch (FormatException error)
        {
            return error.Message;
        }
    }

    private static string ReadText(string path)
    {
        try
        {
            // The sharing flags let other processes write or replace the open file on Windows. The reader detects a byte order mark.
            using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));

            // Read one extra character, so that the caller can detect a file that is too long.
            var text = new char[MaxLength + 1];
            var length = reader.ReadBlock(text);
            return new string(text, 0, length);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new FormatException(DescribeReadError(path, error), error);
        }
    }

    private static string DescribeReadError(string path, Exception error)
    {
        if (error is FileNotFoundException or DirectoryNotFoundException)
            return $"the file '{path}' does not exist.";
        if (Directory.Exists(path))
            return $"'{path}' is a folder; it must be a file.";
        return $"the file '{path}' cannot be read ({error.Message.TrimEnd('.')}).";
    }
}
