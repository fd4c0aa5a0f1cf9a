using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using System.Xml;
using System.Xml.Linq;

namespace RedisLocking.LocalFeed;

/// <summary>Adds elements to a <c>nuget.config</c> file.</summary>
/// <remarks>This class inserts text, because saving the file through NuGet or <see cref="XDocument"/> would reformat the existing lines.</remarks>
internal sealed partial class ConfigFile
{
    private readonly Encoding _encoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
    private readonly string _newLine;
    private readonly string _indent;
    private string _text = "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<configuration>\n</configuration>\n";

    public ConfigFile(string path)
    {
        FullPath = path;
        if (File.Exists(path))
        {
            // A byte order mark overrides this encoding. Latin-1 preserves the bytes of any legacy code page.
            var defaultEncoding = Utf8.IsValid(File.ReadAllBytes(path)) ? _encoding : Encoding.Latin1;
            using var reader = new StreamReader(path, defaultEncoding, detectEncodingFromByteOrderMarks: true);
            _text = reader.ReadToEnd();
            _encoding = reader.CurrentEncoding;
        }

        var firstIndent = Indentation().Match(_text);
        _indent = firstIndent.Success ? firstIndent.Value : "  ";
        _newLine = _text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
    }

    public string FullPath { get; }

    private XElement Root => XDocument.Parse(_text).Root!;

    /// <summary>Returns a section, and adds it if it doesn't exist. The element is valid until the next change.</summary>
    public XElement GetSection(string name)
    {
        if (Root.Element(name) is null)
            Append(Root, new XElement(name));

        return Root.Element(name)!;
    }

    /// <summary>Adds an empty element on a new line, as the last child of <paramref name="parent"/>.</summary>
    public void Append(XElement parent, XElement child)
    {
        var depth = parent.Ancestors().Count();
        var line = StartLine(depth + 1) + child;
        var closingStart = FindClosingMarkup(parent);
        var contentEnd = _text.AsSpan(0, closingStart).TrimEnd().Length;
        if (parent.IsEmpty)
            _text = $"{_text[..contentEnd]}>{line}{StartLine(depth)}</{parent.Name}>{_text[(closingStart + "/>".Length)..]}";
        else
            _text = _text.Insert(contentEnd, line);
    }

    public void Save() => File.WriteAllText(FullPath, _text, _encoding);

    private string StartLine(int depth) => _newLine + string.Concat(Enumerable.Repeat(_indent, depth));

    // Returns the index of the "</" or "/>" that closes the element.
    private int FindClosingMarkup(XElement element)
    {
        using var reader = XmlReader.Create(new StringReader(_text));
        var precedingNamesakes = element.Document!.Descendants(element.Name).TakeWhile(other => other != element).Count();
        for (var index = 0; index <= precedingNamesakes; index++)
            reader.ReadToFollowing(element.Name.LocalName);

        if (reader.IsEmptyElement)
            return _text.IndexOf("/>", GetIndex(reader), StringComparison.Ordinal);

        // Closing a subtree leaves the reader on the end tag.
        reader.ReadSubtree().Close();
        return GetIndex(reader) - "</".Length;
    }

    // Returns the index of the current tag's name.
    private int GetIndex(XmlReader reader)
    {
        var position = (IXmlLineInfo)reader;
        return Line().Matches(_text)[position.LineNumber - 1].Index + position.LinePosition - 1;
    }

    [GeneratedRegex(@"^[ \t]+(?=<)", RegexOptions.Multiline)]
    private static partial Regex Indentation();

    [GeneratedRegex(@"[^\r\n]*\r?\n?")]
    private static partial Regex Line();
}
